package org.questdbsf.spark.json;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.message.Sighting;
import org.questdbsf.message.UnreadKeys;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * Warns of the keys that a feed begins to send, and that no field reads. Not thread-safe.
 *
 * <p>Most jobs read only a part of their messages, so the keys of an object's first batch count as
 * left out on purpose, unless one takes the place of a field within that batch.
 *
 * <p>Keys may be data, such as the names of devices, and then new ones never stop coming. So a key
 * is passed over if two known ones differ from it only in their numbers, and each place has only a
 * few warnings, the last of which says so. A renamed field must be reported even then, so that
 * limit does not hold for a batch in which a field is absent for the first time, which happens at
 * most once for each field.
 */
public final class NewKeys {
  private static final int MAX_WARNINGS = 3;
  private static final int MAX_SHOWN = 12;
  private static final Pattern NUMBER = Pattern.compile("[a-fA-F]*+\\d\\p{XDigit}*+");

  /** What is known of the objects at one place. */
  private static final class Known {
    final Set<String> keys = new HashSet<>();
    final Map<String, Integer> countByShape = new HashMap<>();
    int warnings;

    boolean isNumbered(String key) {
      return countByShape.getOrDefault(shape(key), 0) >= 2;
    }

    void add(String key) {
      if (!isNumbered(key) && keys.size() < UnreadKeys.MAX_KEYS && keys.add(key)) {
        countByShape.merge(shape(key), 1, Integer::sum);
      }
    }

    boolean looksLikeData() {
      return warnings >= MAX_WARNINGS || keys.size() == UnreadKeys.MAX_KEYS;
    }
  }

  private final Map<String, Known> places = new HashMap<>();
  private final Set<String> absentColumns = new HashSet<>();

  /**
   * Takes the tasks of a batch.
   *
   * @param told the batch's other warnings; a key that one of them names needs no second
   */
  public Optional<Warning> add(List<FieldWatch.Seen> tasks, List<Warning> told, SfOptions options) {
    List<String> absent = new ArrayList<>();
    Map<String, List<UnreadKeys>> byPlace = new LinkedHashMap<>();
    for (FieldWatch.Seen task : tasks) {
      for (Sighting column : task.columns()) {
        if (column.absent() != null && absentColumns.add(column.column())) {
          absent.add(column.column());
        }
      }
      for (UnreadKeys unread : task.unread()) {
        byPlace.computeIfAbsent(unread.place(), any -> new ArrayList<>()).add(unread);
      }
    }
    List<String> named = new ArrayList<>();
    List<String> exhausted = new ArrayList<>();
    byPlace.forEach((place, seen) -> {
      List<String> fresh =
          learn(place, seen, !absent.isEmpty()).stream()
              .map(key -> "'" + Escaping.value(key) + "'")
              .filter(key -> told.stream().noneMatch(other -> other.message().contains(key)))
              .map(key -> place.equals("$") ? key : key + " in " + place)
              .toList();
      if (!fresh.isEmpty()) {
        named.addAll(fresh);
        Known known = places.get(place);
        known.warnings += fresh.size() > MAX_SHOWN ? MAX_WARNINGS : 1;
        if (known.looksLikeData()) {
          exhausted.add(place.equals("$") ? "at the top level" : "in " + place);
        }
      }
    });
    return named.isEmpty()
        ? Optional.empty()
        : Optional.of(describe(named, absent, exhausted, options));
  }

  /** Remembers the keys at a place, and returns those to report. */
  private List<String> learn(String place, List<UnreadKeys> seen, boolean lacksField) {
    boolean isFirst = !places.containsKey(place);
    Known known = places.computeIfAbsent(place, any -> new Known());
    if (known.looksLikeData() && !lacksField) {
      seen.forEach(task -> task.keys().forEach(known::add));
      return List.of();
    }
    List<String> fresh =
        seen.stream()
            .flatMap(task -> isFirst ? task.successors().stream().sorted() : task.keys().stream())
            .filter(key -> !known.keys.contains(key) && !known.isNumbered(key))
            .distinct()
            .toList();
    seen.forEach(task -> task.keys().forEach(known::add));
    return fresh;
  }

  private static String shape(String key) {
    return NUMBER.matcher(key).replaceAll("0");
  }

  private static Warning describe(
      List<String> keys, List<String> absent, List<String> exhausted, SfOptions options) {
    return new Warning(
        WarningCode.NEW_JSON_FIELDS,
        ("Messages have new keys that no field reads, so their values are not stored: %s%s.%s To"
                + " store a key from now on, add a field for it to json_schema%s. If the key is not"
                + " in the row itself, give the field its path in json_fields.%s")
            .formatted(
                keys.stream().limit(MAX_SHOWN).collect(Collectors.joining(", ")),
                keys.size() > MAX_SHOWN ? " and others" : "",
                absent.isEmpty()
                    ? ""
                    : " Messages have also begun to lack the fields of the columns %s, which are null there and may have been renamed."
                        .formatted(absent),
                options.is(SfOption.NEW_COLUMNS, "error") ? ", and a column to the table" : "",
                exhausted.isEmpty()
                    ? ""
                    : " This is the last warning of new keys %s: further ones are discarded without a warning."
                        .formatted(String.join(" and ", exhausted))));
  }
}
