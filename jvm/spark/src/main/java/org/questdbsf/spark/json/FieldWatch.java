package org.questdbsf.spark.json;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.message.Sighting;
import org.questdbsf.message.UnreadKeys;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * Warns, once each, of what is valid in every single message and still probably a mistake. It sees
 * whole batches on the driver, and remembers earlier ones to the same table, because {@code
 * foreachBatch} begins a new write for each. Thread-safe.
 */
public final class FieldWatch {
  /**
   * An optional field may be rare, so it must be absent from so many rows, or batches, in a row.
   */
  private static final long ABSENT_ROWS = 200;

  private static final int ABSENT_BATCHES = 10;

  /** An evicted watch forgets earlier batches, and may repeat a warning. */
  private static final int MAX_WATCHES = 256;

  private static final PerContext<Map<List<String>, FieldWatch>> WATCHES =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_WATCHES)));

  /** What the stored rows of one task have shown. */
  public record Seen(long rows, List<Sighting> columns, List<UnreadKeys> unread)
      implements Serializable {}

  /** What is known of one column. */
  private static final class Column {
    long absentRows;
    int absentBatches;
    final Map<String, String> guesses = new TreeMap<>();
  }

  private final Map<String, Column> columns = new HashMap<>();
  private final Set<String> said = new HashSet<>();

  private FieldWatch() {}

  /** The options that identify a table and its feed. */
  public static List<String> keyOf(SfOptions options) {
    return Stream.of(
            SfOption.ADDR,
            SfOption.TABLE,
            SfOption.JSON_SCHEMA,
            SfOption.JSON_FIELDS,
            SfOption.JSON_ROWS)
        .map(option -> options.text(option).orElse(""))
        .toList();
  }

  /** The watch of writes with these options. */
  public static FieldWatch of(SfOptions options) {
    return WATCHES
        .in(EngineContext.shared())
        .computeIfAbsent(keyOf(options), any -> new FieldWatch());
  }

  /** Takes the tasks of a batch, and returns the new warnings. */
  public synchronized List<Warning> add(List<Seen> tasks) {
    long rows = tasks.stream().mapToLong(Seen::rows).sum();
    if (rows == 0) {
      return List.of();
    }
    Map<String, List<Sighting>> byColumn =
        tasks.stream()
            .flatMap(task -> task.columns.stream())
            .collect(
                Collectors.groupingBy(Sighting::column, LinkedHashMap::new, Collectors.toList()));
    boolean anyPresent =
        byColumn.values().stream().flatMap(List::stream).anyMatch(Sighting::present);
    Map<String, Warning> warnings = new LinkedHashMap<>();
    Map<String, List<String>> absent = new LinkedHashMap<>(); // by the keys seen instead
    byColumn.forEach((name, sightings) -> {
      Column column = columns.computeIfAbsent(name, any -> new Column());
      Sighting miss = sightings.stream().filter(one -> one.absent() != null).findAny().orElse(null);
      boolean always = miss != null && sightings.stream().noneMatch(Sighting::present);
      column.absentRows = always ? column.absentRows + rows : 0;
      column.absentBatches = always ? column.absentBatches + 1 : 0;
      boolean lasts = column.absentRows >= ABSENT_ROWS || column.absentBatches >= ABSENT_BATCHES;
      if ((lasts || (always && !anyPresent)) && said.add("absent " + name)) {
        absent
            .computeIfAbsent(Sighting.instead(miss.otherKeys()), any -> new ArrayList<>())
            .add(name);
      }
      guessWarning(name, column, sightings).ifPresent(found -> warnings.put("unit " + name, found));
    });
    warnings.keySet().removeIf(kind -> !said.add(kind));
    absent.forEach((instead, names) ->
        warnings.put(
            instead,
            new Warning(
                WarningCode.JSON_FIELDS_MISSING,
                "No recent message has a field for the columns %s, which are therefore null%s."
                    .formatted(names, instead))));
    return List.copyOf(warnings.values());
  }

  private static Optional<Warning> guessWarning(
      String name, Column column, List<Sighting> sightings) {
    sightings.forEach(one -> one.guesses().forEach(column.guesses::putIfAbsent));
    if (column.guesses.size() > 1) {
      return Optional.of(
          new Warning(
              WarningCode.TIMESTAMP_UNIT_GUESSED,
              "The unit of the times in column '%s' is guessed for each number, and has changed: %s. If they have one unit, give it in timestamp_units."
                  .formatted(
                      name,
                      column.guesses.entrySet().stream()
                          .map(guess -> "%s (%s)".formatted(guess.getValue(), guess.getKey()))
                          .collect(Collectors.joining(", and ")))));
    }
    return sightings.stream()
        .map(Sighting::doubt)
        .filter(Objects::nonNull)
        .findAny()
        .map(example ->
            new Warning(
                WarningCode.TIMESTAMP_UNIT_GUESSED,
                ("The unit of the times in column '%s' is guessed, and may be wrong: %s. Give"
                        + " the unit in timestamp_units, or the form in json_formats, such as"
                        + " ticks or 'yyyyMMddHHmm'.")
                    .formatted(name, example)));
  }
}
