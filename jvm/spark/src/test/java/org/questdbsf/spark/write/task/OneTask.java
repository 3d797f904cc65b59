package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.error.Warning;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.checks.MistakeWatch;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.deadletter.Origin;
import org.questdbsf.spark.deadletter.executor.RowDeadLetters;
import org.questdbsf.spark.deadletter.write.BadMessages;
import org.questdbsf.spark.json.FieldWatch;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RecordedColumns;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.start.StartCheck;

/**
 * A write with one task and no Spark session: the driver's checks, the task's writer with its lane,
 * and the driver's warnings. Times without an offset are in {@link #ZONE}.
 */
public final class OneTask {
  public static final ZoneId ZONE = ZoneId.of("Asia/Kolkata");

  private final StructType schema;
  private final LaneSettings settings;
  private final List<Warning> startWarnings;

  /** Plans a batch write, and takes its table as just created. That needs no SQL. */
  public static OneTask ofBatch(StructType schema, Map<String, String> options) throws Exception {
    StartCheck check = startCheck(schema, options, false);
    return new OneTask(schema, check.withoutServer(1), check.warnings());
  }

  /** As {@link #ofBatch}, for the first micro-batch of a stream. */
  public static OneTask ofStream(StructType schema, Map<String, String> options) throws Exception {
    StartCheck check = startCheck(schema, options, true);
    return new OneTask(schema, check.withoutServer(1), check.warnings());
  }

  /** Plans a batch write, and creates its table in QuestDB. */
  public static OneTask creatingTable(StructType schema, Map<String, String> options)
      throws Exception {
    StartCheck check = startCheck(schema, options, false);
    return new OneTask(schema, check.run(1, /* stream= */ null), check.warnings());
  }

  private static StartCheck startCheck(
      StructType schema, Map<String, String> given, boolean streaming) {
    SfOptions options = SfOptions.of(given);
    FlatSchema flat = new FlatSchema(options, schema);
    SchemaCheck.precheck(flat.options(), flat.schema());
    return new StartCheck(options, schema, streaming, UUID.randomUUID().toString());
  }

  private OneTask(StructType schema, LaneSettings checked, List<Warning> startWarnings)
      throws IOException {
    this.schema = schema;
    this.settings = completed(checked);
    this.startWarnings = startWarnings;
  }

  /**
   * Sets the time zone and the place of dead letters, which a driver takes from its session. The
   * table is new, so it takes all times, and the lane need neither create it nor look up its keys.
   */
  private static LaneSettings completed(LaneSettings checked) throws IOException {
    SfOptions options = checked.options();
    if (options.isSet(SfOption.DEDUP_KEYS)) {
      options = options.inheriting(SfOption.DEDUP_KEYS, options.get(SfOption.DEDUP_KEYS));
    }
    DeadLetterDir letters = null;
    if (options.isSet(SfOption.DEAD_LETTER_DIR)) {
      Origin origin = new Origin(checked.queryId(), -1, "1", "0");
      letters =
          new DeadLetterDir(options.get(SfOption.DEAD_LETTER_DIR), new Configuration(), origin);
    }
    return new LaneSettings(
        options,
        checked.config(),
        checked.plan(),
        checked.streaming(),
        checked.queryId(),
        checked.run(),
        checked.senderId(),
        OnMissingTable.FAIL,
        LaneSettings.Times.ALL,
        checked.keys(),
        checked.route(),
        new RecordedColumns(ZONE, null),
        letters,
        checked.enclosing(),
        RowGuards.NONE);
  }

  public LaneSettings settings() {
    return settings;
  }

  /** Writes and commits the rows, and returns the warnings. Throws what fails the write. */
  public List<String> write(List<InternalRow> rows) throws IOException {
    return warningsOf(runTask(rows)).stream().map(Warning::message).toList();
  }

  public SfCommitMessage runTask(List<InternalRow> rows) throws IOException {
    long epoch = settings.streaming() ? 0 : WriteTask.NO_EPOCH;
    UnsafeProjection asSparkHasIt = UnsafeProjection.create(schema);
    try (LanePools pools = new LanePools(EngineContext.shared(), SlotLogs::new);
        SfDataWriter task = Writers.of(pools, settings, schema, 0, epoch)) {
      var writer =
          BadMessages.counting(task, task, settings, RowDeadLetters.task(settings, epoch, 0, 0));
      for (InternalRow row : rows) {
        writer.write(asSparkHasIt.apply(row));
      }
      return (SfCommitMessage) writer.commit();
    }
  }

  /** Asks the watches that {@link SfCommitMessage#watchFields} asks. */
  List<Warning> warningsOf(SfCommitMessage task) {
    SfOptions options = settings.options();
    List<FieldWatch.Seen> fields = Stream.ofNullable(task.fields()).toList();
    MistakeWatch mistakes = MistakeWatch.of(new WriteRun(null, settings, null, null));
    List<Warning> warnings = new ArrayList<>(startWarnings);
    warnings.addAll(FieldWatch.of(options).add(fields));
    warnings.addAll(mistakes.add(settings, fields, warnings));
    warnings.addAll(mistakes.addTextColumns(settings, task.textColumns()));
    return warnings;
  }
}
