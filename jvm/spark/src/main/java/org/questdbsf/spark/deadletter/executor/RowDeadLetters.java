package org.questdbsf.spark.deadletter.executor;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.deadletter.DeadLetterFile;
import org.questdbsf.spark.deadletter.RowHash;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.encode.JsonText;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.SparkType;
import org.slf4j.Logger;

/**
 * Saves the rows that one task cannot encode to a file in {@code dead_letter_dir}, from which the
 * user can replay them (write them again) later. The file gets its final name when the task
 * commits. Not thread-safe.
 *
 * <p>Each row becomes one self-contained line of JSON, with these keys:
 *
 * <ul>
 *   <li>The error: {@code at}, {@code table}, {@code column}, {@code code} and {@code reason}.
 *   <li>The origin: {@code query_id}, {@code batch} (-1 in a batch write), {@code partition} and
 *       {@code row_number} (from 1).
 *   <li>The columns that hold the designated timestamp and the table's name: {@code timestamp} and
 *       {@code table_column}. With that option, also {@code version_column}.
 *   <li>How a replay checks the values: {@code types}, {@code rules}, {@code ntz_zone} and {@code
 *       session_zone}. If these are absent, a replay infers the type from the JSON value and the
 *       target column.
 *   <li>The values and their hash: {@code row} and {@code row_hash}.
 * </ul>
 *
 * <p>With {@code json_column}, an input row is a JSON message that may yield several table rows.
 * The key {@code json} then says how to parse it, and which of its rows are missing. For example, a
 * {@code count} of 3 with one entry in {@code positions} means that two of three rows were stored.
 * {@link MessageLetters} writes that part.
 */
public final class RowDeadLetters {
  private static final Logger LOG = EscapingLogger.of(RowDeadLetters.class);

  private final DeadLetterDir dir;
  private final StructType schema;
  private final TaskRef task;
  private final SfOptions options;
  private final LaneSettings settings;
  private final ZoneId sessionZone;
  private final Clock clock;
  private final LetterLimit limit;
  private final Map<String, ColumnType> columnTypes = new HashMap<>();

  /** Null unless the rows come from JSON messages. */
  private MessageLetters messages;

  /** Null before the first bad row, and after the file is discarded. */
  private DeadLetterFile file;

  /** Null until the file has its final name. */
  private String committedPath;

  private long rows;
  private long expiredRows;
  private int sourcePartition; // the task's own, or the upstream task's after a shuffle
  private SfException firstError;

  /**
   * Creates the writer for one task attempt.
   *
   * @param settings must include {@code dead_letter_dir}
   */
  public RowDeadLetters(LaneSettings settings, TaskRef task, StructType schema, Clock clock) {
    this.clock = clock;
    this.dir = settings.letters();
    this.sessionZone = settings.recorded().session();
    settings.plan().inOrder().forEach(column -> columnTypes.put(column.name(), column.target()));
    this.schema = schema;
    this.task = task;
    this.sourcePartition = task.partition();
    this.options = settings.options();
    this.settings = settings;
    this.limit = LetterLimit.of(settings, task);
  }

  /**
   * For {@code json_column}: makes {@link #add} take the DataFrame's input rows, and save their
   * JSON messages unchanged. Returns this writer.
   */
  public RowDeadLetters keeping(MessageLetters letters) {
    this.messages = letters;
    return this;
  }

  /**
   * Identifies an attempt of a task. The attempt's name becomes part of its dead letters' file
   * names.
   */
  public static TaskRef task(LaneSettings settings, long batch, int partition, long taskId) {
    DeadLetterDir dir = settings.letters();
    String attempt = dir == null ? null : dir.origin().attempt(batch, partition, taskId);
    return new TaskRef(settings.queryId(), batch, partition, attempt);
  }

  /**
   * Writes a row to the file.
   *
   * @param limitPartition identifies the upstream task against whose {@code max_dead_letter_rows}
   *     the row counts
   * @param part the rejected rows of a partly stored JSON message; null if the whole input row was
   *     rejected
   * @throws SfException the row's error, if the limit is exceeded and is set to fail the task at
   *     once; DISK_FAILED if the file cannot be written
   */
  public void add(
      InternalRow row,
      long rowNumber,
      int limitPartition,
      @Nullable MessageLetters.Part part,
      SfException reason) {
    int badRows = part == null ? 1 : part.positions().size();
    int allRows = part == null ? 1 : part.count();
    limit.countRefusal(limitPartition, badRows, allRows, reason);
    byte[] line = jsonLine(row, rowNumber, part, reason).getBytes(StandardCharsets.UTF_8);
    try {
      if (file == null) {
        file = new DeadLetterFile(dir, fileName(task.attempt()));
      }
      file.write(line);
    } catch (IOException | RuntimeException | LinkageError e) {
      // A LinkageError can mean that a jar of the file system is missing.
      throw diskFailure("save row %s (%s)".formatted(rowNumber, reason.detail()), e);
    }
    if (rows == 0) {
      firstError = reason;
    }
    rows += badRows;
    if (reason instanceof RowFault fault && fault.isTooOld()) {
      expiredRows += badRows;
    }
  }

  private static String fileName(String attempt) {
    return "rows-" + attempt + ".jsonl";
  }

  /**
   * Deletes the file that an attempt has committed, if its output is discarded. A failure is only
   * logged, because a leftover file loses no data.
   */
  public static void delete(DeadLetterDir dir, String attempt) {
    try {
      DeadLetterFile.delete(dir, fileName(attempt));
    } catch (IOException | RuntimeException e) {
      WarningLog.warn(
          LOG,
          WarningCode.DEAD_LETTERS_DUPLICATED,
          "Dead letters of a failed task remain in {}: {}",
          dir,
          DeadLetterDir.shown(e));
    }
  }

  /** Says that the next rows are those of another task, which a shuffle has brought here. */
  public void beginSource(int partition) {
    sourcePartition = partition;
  }

  /**
   * Raises a task's limit by {@code max_dead_letter_rows}, because a shuffle has brought it the
   * rows of one more upstream task.
   */
  public static void renewLimit(LaneSettings settings, TaskRef task) {
    LetterLimit.of(settings, task).addUpstreamTask();
  }

  private SfException diskFailure(String step, Throwable cause) {
    return new SfException(
        ErrorCode.DISK_FAILED,
        "the task of partition %s cannot %s in dead_letter_dir %s: %s. Check that every executor can write there."
            .formatted(task.partition(), step, dir, DeadLetterDir.shown(cause)));
  }

  private String jsonLine(
      InternalRow row, long rowNumber, MessageLetters.Part part, SfException reason) {
    RowFault fault = reason instanceof RowFault known ? known : null;
    ObjectNode line = Json.object().put("at", clock.now().toString());
    String table =
        fault == null
            ? options.text(SfOption.TABLE).orElse(null)
            : settings.userTable(fault.table());
    line.put("table", table);
    line.put("column", fault == null ? null : fault.column());
    line.put("code", reason.code().name()).put("reason", reason.detail());
    line.put("query_id", task.queryId()).put("batch", task.batch());
    line.put("partition", sourcePartition).put("row_number", rowNumber);
    line.put("timestamp", options.text(SfOption.TIMESTAMP).orElse(null));
    line.put("table_column", options.text(SfOption.TABLE_COLUMN).orElse(null));
    options.text(SfOption.VERSION_COLUMN).ifPresent(name -> line.put("version_column", name));
    putReplayChecks(line);
    if (messages != null) {
      line.set("json", messages.layout(part));
    }
    String values = valuesAsJson(row);
    String rejectedPositions = part == null ? "" : part.positions().toString();
    line.put("row_hash", RowHash.of(table, values + rejectedPositions));
    return textWithRow(line, values);
  }

  private void putReplayChecks(ObjectNode line) {
    ObjectNode types = line.putObject("types");
    for (StructField field : schema.fields()) {
      types.put(field.name(), kind(field));
    }
    var rulesByName = SenderSettings.rules(options).toMap();
    ObjectNode rules = line.putObject("rules");
    rulesByName.forEach(rules::put);
    line.put("ntz_zone", options.get(SfOption.NTZ_ZONE));
    line.put("session_zone", options.on(SfOption.RECORD_TYPES) ? sessionZone.getId() : null);
  }

  private String valuesAsJson(InternalRow row) {
    StringBuilder values = new StringBuilder(256);
    if (messages == null) {
      // SHOWN writes invalid UTF-8 as Base64 instead of failing.
      JsonText.struct(values, row, schema, JsonText.Invalid.SHOWN);
    } else {
      messages.appendRow(values, row);
    }
    return values.toString();
  }

  /** The values are JSON text already, so they are spliced in before the closing brace. */
  private static String textWithRow(ObjectNode line, String values) {
    String head = Json.text(line);
    String unclosedHead = head.substring(0, head.length() - 1);
    return unclosedHead + ",\"row\":" + values + "}\n";
  }

  /** The kind to record for a field, which tells a replay how to decode its JSON value. */
  private String kind(StructField field) {
    SparkType type = SparkType.of(field.dataType());
    ColumnType target = columnTypes.get(field.name());
    if (target == null) {
      return "SKIPPED"; // the field is not written to any column
    }
    if (type.fitsJson() && target.type() == QwpType.VARCHAR) {
      return "JSON";
    }
    if (type.valueKind() == null) {
      // TIME and the intervals have no column type of their own, and are saved as numbers.
      return type == SparkType.TIME ? "NANOS_OF_DAY" : ValueKind.INTEGER.name();
    }
    return type.valueKind().name();
  }

  public long rows() {
    return rows;
  }

  /** How many of the rows were too old for their table's TTL. */
  public long expiredRows() {
    return expiredRows;
  }

  /** The report about the committed file; empty if there is none. */
  public Optional<SfEvent> event() {
    if (committedPath == null) {
      return Optional.empty();
    }
    String count = rows == 1 ? "1 row" : rows + " rows";
    String batch = task.batch() < 0 ? "" : ", batch " + task.batch();
    String message =
        "%s of partition %s%s went to %s; first error: %s"
            .formatted(count, task.partition(), batch, committedPath, firstError.getMessage());
    return Optional.of(SfEvent.ofDeadLetters(task.queryId(), message));
  }

  /**
   * Flushes the file to storage and renames it to its final name.
   *
   * @throws SfException DISK_FAILED
   */
  public void commit() {
    if (rows > 0 && committedPath == null) {
      try {
        committedPath = file.commit();
      } catch (IOException e) {
        throw diskFailure("save its bad rows", e);
      }
    }
  }

  /**
   * Deletes an unfinished file; the next attempt writes the rows again. A committed file stays,
   * because the driver may have kept it in place of another attempt's.
   *
   * @throws SfException if the file cannot be deleted
   */
  public void abort() {
    if (file != null && committedPath == null) {
      try {
        file.discard();
      } catch (IOException e) {
        throw diskFailure("remove its unfinished file", e);
      }
      file = null;
    }
  }
}
