package org.questdbsf.spark.checks;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.Sql;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.json.FieldWatch;
import org.questdbsf.spark.json.NewKeys;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.CopiedIds;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TextColumns;
import org.questdbsf.spark.write.task.InputSummary;

/**
 * Warns, once each, of mistakes with which a write still succeeds: keys that are not unique, new
 * keys in JSON messages, blank input, numbers stored as text, and options that apply to no column.
 * One watch on the driver serves all batches that a stream writes to a table, also in {@code
 * foreachBatch}, and another all batch writes to that table. Thread-safe.
 */
public final class MistakeWatch {
  /** An evicted watch forgets earlier batches, and may repeat a warning. */
  private static final int MAX_WATCHES = 1024;

  /** Small batches are judged together, until they have so many rows. */
  private static final int WINDOW_ROWS = 1000;

  private static final PerContext<Map<Writer, MistakeWatch>> WATCHES =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_WATCHES)));

  /** The stream's id is null for batch writes outside a stream. */
  private record Writer(String stream, List<String> options) {}

  private final Writer writer;
  private final NewKeys newKeys = new NewKeys();
  private Collisions window = Collisions.NONE;

  private MistakeWatch(Writer writer) {
    this.writer = writer;
  }

  public static MistakeWatch of(WriteRun run) {
    boolean inStream = run.settings().streaming() || !run.shownAs().equals(run.queryId());
    Writer writer = new Writer(inStream ? run.shownAs() : null, FieldWatch.keyOf(run.options()));
    return WATCHES.in(EngineContext.shared()).computeIfAbsent(writer, MistakeWatch::new);
  }

  /**
   * Takes the tasks of a batch, and returns the new warnings.
   *
   * @param fields empty without {@code json_column}
   * @param told the batch's warnings so far
   */
  public synchronized List<Warning> add(
      LaneSettings settings,
      List<Collisions> tasks,
      List<FieldWatch.Seen> fields,
      List<Warning> told) {
    List<Warning> warnings = new ArrayList<>();
    IdleOptions.warnings(settings).stream().filter(this::isFirst).forEach(warnings::add);
    newKeys.add(fields, told, settings.options()).ifPresent(warnings::add);
    keysWarning(settings, tasks).ifPresent(warnings::add);
    return warnings;
  }

  /**
   * Takes the text columns that a batch's tasks have found, and returns the new warnings, which
   * name their tables.
   */
  public List<Warning> addTextColumns(LaneSettings settings, List<TextColumn> ofTasks) {
    return ofTasks.stream()
        .filter(column -> isFirst(column.subject()))
        .map(column -> TextColumns.describe(column, settings.config().connectSettings()))
        .map(text -> new Warning(WarningCode.STORED_AS_TEXT, text))
        .toList();
  }

  /** Whether a wholly blank batch needs a warning: each batch write does, and a stream once. */
  boolean isNewBlankInput() {
    return isFirstInWrite(InputSummary.class);
  }

  /** For a fault of the input. Each batch write has other input, and so must report its own. */
  private boolean isFirstInWrite(Object subject) {
    return writer.stream == null || isFirst(subject);
  }

  private boolean isFirst(Object subject) {
    return EngineContext.shared().warnOnce().isFirst(MistakeWatch.class, List.of(writer, subject));
  }

  private Optional<Warning> keysWarning(LaneSettings settings, List<Collisions> tasks) {
    Collisions batch = tasks.stream().reduce(Collisions.NONE, Collisions::plus);
    Collisions recent = window.plus(batch);
    window = recent.rows() < WINDOW_ROWS && !recent.areMany() ? recent : Collisions.NONE;
    return Stream.concat(Stream.of(batch, recent), tasks.stream())
        .filter(Collisions::areMany)
        .findFirst()
        .filter(many -> isFirst(subject(many.example())) && !isInUpdateMode())
        .map(many -> new Warning(WarningCode.ROWS_MERGED, describe(settings, many)));
  }

  /** Batch writes with {@code table_column} share a watch, but may belong to different jobs. */
  private Object subject(Collisions.Table table) {
    return List.of(writer.stream == null ? table.name() : "", table.foldedKeys());
  }

  private boolean isInUpdateMode() {
    return writer.stream != null && Streams.isInUpdateMode(SparkSession.active(), writer.stream);
  }

  private static String describe(LaneSettings settings, Collisions many) {
    Collisions.Table table = many.example();
    if (table.hasRowIds()) {
      return ("About %s%% of a task's rows are lost, because another row has the same deduplication"
              + " keys (%s) and different values, as when several rows are derived from one. To"
              + " keep them all, %s.")
          .formatted(many.percent(), String.join(", ", table.keys()), CopiedIds.renewal(settings));
    }
    boolean json = settings.options().isSet(SfOption.JSON_COLUMN);
    return ("About %s%% of a task's rows are lost, because another row has the same deduplication"
            + " keys (%s) and different values. If they are different events, make a column"
            + " that tells them apart a key: add it to dedup_keys if you set that, and if the"
            + " table has the column, run ALTER TABLE %s DEDUP ENABLE UPSERT KEYS(%s,"
            + " <column>); otherwise use a new table. Then write the rows again.%s If they are"
            + " corrections, set version_column to a column of the DataFrame that is highest in"
            + " the row to keep.%s%s")
        .formatted(
            many.percent(),
            String.join(", ", table.keys()),
            Sql.identifier(StandIns.shown(table.name())),
            table.keys().stream().map(Sql::identifier).collect(Collectors.joining(", ")),
            settings.streaming() && !json
                ? " If no column does, stream to a new table with exactly_once=on in place of"
                    + " dedup_keys."
                : "",
            settings.options().commitOn().onDisk()
                ? " For that, wait until undelivered_rows is 0, and remove "
                    + Cures.slotOptions(settings.options())
                    + "."
                : "",
            KafkaKeys.areAmong(table.keys()) && !settings.streaming()
                ? " If the rows are a backfill, keep the table's keys instead, remove the stored"
                    + " part with DELETE, and "
                    + KafkaKeys.RECIPE
                : "");
  }
}
