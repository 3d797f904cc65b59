package org.questdbsf.spark.checks;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.json.FieldWatch;
import org.questdbsf.spark.json.NewKeys;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TextColumns;
import org.questdbsf.spark.write.task.InputSummary;

/**
 * Warns, once each, of mistakes with which a write still succeeds: new keys in JSON messages, blank
 * input, numbers stored as text, and options that apply to no column. One watch on the driver
 * serves all batches that a stream writes to a table, also in {@code foreachBatch}, and another all
 * batch writes to that table. Thread-safe.
 */
public final class MistakeWatch {
  /** An evicted watch forgets earlier batches, and may repeat a warning. */
  private static final int MAX_WATCHES = 1024;

  private static final PerContext<Map<Writer, MistakeWatch>> WATCHES =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_WATCHES)));

  /** The stream's id is null for batch writes outside a stream. */
  private record Writer(String stream, List<String> options) {}

  private final Writer writer;
  private final NewKeys newKeys = new NewKeys();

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
      LaneSettings settings, List<FieldWatch.Seen> fields, List<Warning> told) {
    List<Warning> warnings = new ArrayList<>();
    IdleOptions.warnings(settings).stream().filter(this::isFirst).forEach(warnings::add);
    newKeys.add(fields, told, settings.options()).ifPresent(warnings::add);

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
}
