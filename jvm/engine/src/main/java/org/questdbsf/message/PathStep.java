package org.questdbsf.message;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One step of a path into a message: a key, a position in an array, or a word in brackets.
 *
 * @param key null unless it is a key
 * @param index -1 unless it is a position
 * @param folds whether a key in another case will do if the exact one is absent
 * @param word null, or {@code #}, {@code key}, {@code each}, or keys with bars between them
 */
public record PathStep(String key, int index, boolean folds, String word) {
  /** The element of an array that stands where the row stands in its own. */
  public static final PathStep PARALLEL = ofWord("#");

  /** The key under which a split object has the row. */
  public static final PathStep KEY = ofWord("key");

  private static final String EACH = "each";
  private static final String WORD = "#|key|each|[^\\[\\]`|]++(?:\\|[^\\[\\]`|]++)++";
  private static final Pattern STEP =
      Pattern.compile("\\[(\\d{1,6})]|(?:^|\\.)(?:`([^`]*)`|([^.\\[\\]`]+))|\\[(" + WORD + ")]");

  public static PathStep folding(String key) {
    return new PathStep(key, -1, true, null);
  }

  static PathStep exact(String key) {
    return new PathStep(key, -1, false, null);
  }

  private static PathStep ofIndex(String digits) {
    return new PathStep(null, Integer.parseInt(digits), false, null);
  }

  private static PathStep ofWord(String word) {
    return new PathStep(null, -1, false, word);
  }

  /** Whether each value of an object, or that of each listed key, leads to rows. */
  public boolean splitsObject() {
    return word != null && !equals(PARALLEL) && !equals(KEY);
  }

  /** The keys to which a split of an object is limited; empty if it takes all. */
  public List<String> listedKeys() {
    return splitsObject() && !word.equals(EACH)
        ? Stream.of(word.split("\\|")).map(String::strip).toList()
        : List.of();
  }

  /** Whether both lead to the same place, however they treat the case of a key. */
  public boolean isSame(PathStep other) {
    return Objects.equals(key, other.key)
        && index == other.index
        && Objects.equals(word, other.word);
  }

  /**
   * Reads a path such as {@code data[0].`log.level`}, without its leading {@code $}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static List<PathStep> parse(String path) {
    List<PathStep> steps = new ArrayList<>();
    Matcher found = STEP.matcher(path).useAnchoringBounds(false);
    for (int at = 0; at < path.length(); at = found.end()) {
      if (!found.region(at, path.length()).lookingAt()) {
        throw new IllegalArgumentException("malformed at character " + (at + 1));
      }
      if (found.group(1) != null) {
        steps.add(ofIndex(found.group(1)));
      } else if (found.group(4) != null) {
        steps.add(ofWord(found.group(4)));
      } else {
        steps.add(exact(Objects.requireNonNullElse(found.group(2), found.group(3))));
      }
    }
    return steps;
  }

  /** A path for a message. */
  public static String text(List<PathStep> path) {
    StringBuilder text = new StringBuilder();
    for (PathStep step : path) {
      if (step.key == null) {
        text.append('[').append(step.word == null ? step.index : step.word).append(']');
      } else {
        text.append(text.isEmpty() ? "" : ".").append(step.key);
      }
    }
    return path.isEmpty() ? "$" : text.toString();
  }

  /** The stored form: a text for a key that folds, and otherwise an object. */
  Object stored() {
    if (key != null) {
      return folds ? key : Map.of("key", key);
    }
    return word == null ? Map.of("index", Integer.toString(index)) : Map.of("word", word);
  }

  static PathStep ofStored(Object stored) {
    if (stored instanceof String key) {
      return folding(key);
    }
    if (StoredLayout.has(stored, "word")
        && StoredLayout.part(stored, "word", String.class).matches(WORD)) {
      return ofWord(StoredLayout.part(stored, "word", String.class));
    }
    return StoredLayout.has(stored, "index")
        ? ofIndex(StoredLayout.part(stored, "index", String.class))
        : exact(StoredLayout.part(stored, "key", String.class));
  }
}
