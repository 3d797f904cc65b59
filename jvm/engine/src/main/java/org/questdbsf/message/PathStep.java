package org.questdbsf.message;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One step of a path into a message.
 *
 * @param key null for a position in an array
 * @param folds whether a key in another case will do if the exact one is absent
 */
public record PathStep(String key, int index, boolean folds) {
  private static final Pattern STEP =
      Pattern.compile("\\[(\\d{1,6})]|(?:^|\\.)(?:`([^`]*)`|([^.\\[\\]`]+))");

  public static PathStep folding(String key) {
    return new PathStep(key, -1, true);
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
      steps.add(
          found.group(1) != null
              ? new PathStep(null, Integer.parseInt(found.group(1)), false)
              : new PathStep(
                  Objects.requireNonNullElse(found.group(2), found.group(3)), -1, false));
    }
    return steps;
  }

  /** A path for a message. */
  public static String text(List<PathStep> path) {
    StringBuilder text = new StringBuilder();
    for (PathStep step : path) {
      text.append(
          step.key == null ? "[" + step.index + "]" : (text.isEmpty() ? "" : ".") + step.key);
    }
    return path.isEmpty() ? "$" : text.toString();
  }

  /** The stored form: a text for a key that folds, and otherwise an object. */
  Object stored() {
    return folds
        ? key
        : key == null ? Map.of("index", Integer.toString(index)) : Map.of("key", key);
  }

  static PathStep ofStored(Object stored) {
    if (stored instanceof String key) {
      return folding(key);
    }
    return stored instanceof Map<?, ?> map && map.containsKey("index")
        ? new PathStep(null, Integer.parseInt(StoredLayout.part(map, "index", String.class)), false)
        : new PathStep(StoredLayout.part(stored, "key", String.class), -1, false);
  }
}
