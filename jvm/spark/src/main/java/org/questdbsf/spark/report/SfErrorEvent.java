package org.questdbsf.spark.report;

import java.io.Serializable;
import java.time.Instant;
import org.questdbsf.config.Policy;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;

/**
 * An error as handlers on the driver see it: a server refusal, a failed lane, or a row that cannot
 * be written.
 *
 * @param category name of the engine's {@link org.questdbsf.reject.Category}; for a row that cannot
 *     be written the name of its {@link org.questdbsf.error.ErrorCode}
 * @param policy name of the {@link Policy} that was applied
 * @param status status byte of the server's error frame, −1 for a client-side error
 * @param message the server's or the sink's error text
 * @param table the table, or null if it is not known
 * @param fromFsn first frame, −1 for none
 * @param toFsn last frame, −1 for none
 * @param fromRow first row by its number in the task, from 1; 0 if unknown
 * @param toRow last row
 * @param queryId Spark's id of the query that wrote the rows
 * @param batch their micro-batch, −1 in a batch write or if unknown
 * @param partition their partition, −1 if unknown
 * @param executorId Spark's id of the executor, "driver" in local mode
 * @param host the executor's host
 * @param slot directory of the slot, or the lane's name in memory
 * @param server {@code host:port}, or null if none was connected
 * @param at when it was noticed
 * @param deadLetter where a dropped frame is kept, or null
 */
public record SfErrorEvent(
    String category,
    String policy,
    int status,
    String message,
    String table,
    long fromFsn,
    long toFsn,
    long fromRow,
    long toRow,
    String queryId,
    long batch,
    int partition,
    String executorId,
    String host,
    String slot,
    String server,
    Instant at,
    String deadLetter)
    implements Serializable {

  /** Converts a lane's engine error; an error about frames includes their rows. */
  public static SfErrorEvent of(SenderError error, String slot, RowRange rows, String queryId) {
    boolean aboutFrames = error.toFsn() >= error.fromFsn();
    RowRange known = aboutFrames ? rows : RowRange.UNKNOWN;
    TaskRef task = known.task();
    ExecutorId here = ExecutorId.here();
    return new SfErrorEvent(
        error.category().name(),
        error.policy().name(),
        error.status(),
        error.message(),
        error.table() == null ? known.table() : error.table(),
        aboutFrames ? error.fromFsn() : -1,
        aboutFrames ? error.toFsn() : -1,
        known.fromRow(),
        known.toRow(),
        task.queryId() == null ? queryId : task.queryId(),
        task.batch(),
        task.partition(),
        here.id(),
        here.host(),
        slot,
        error.endpoint(),
        error.at(),
        error.deadLetter());
  }

  /** Converts a failure to open a slot for draining; {@code givenUp} means no retry. */
  public static SfErrorEvent of(SfException error, boolean givenUp, String slot, String queryId) {
    ExecutorId here = ExecutorId.here();
    return new SfErrorEvent(
        error.code().name(),
        (givenUp ? Policy.HALT : Policy.RETRY).name(),
        -1,
        error.detail(),
        null,
        -1,
        -1,
        0,
        0,
        queryId,
        -1,
        -1,
        here.id(),
        here.host(),
        slot,
        null,
        EngineContext.shared().clock().now(),
        null);
  }

  /** Converts a row error that fails its task. */
  public static SfErrorEvent of(SfException error, TaskRef task, String table, long row) {
    ExecutorId here = ExecutorId.here();
    return new SfErrorEvent(
        error.code().name(),
        Policy.HALT.name(),
        -1,
        error.detail(),
        table,
        -1,
        -1,
        row,
        row,
        task.queryId(),
        task.batch(),
        task.partition(),
        here.id(),
        here.host(),
        null,
        null,
        EngineContext.shared().clock().now(),
        null);
  }

  /** One line for a log. */
  public String describe() {
    StringBuilder text = new StringBuilder(160).append(category);
    if (status >= 0) {
      text.append(String.format(" (status 0x%02X)", status));
    }
    if (fromFsn >= 0) {
      text.append(fromFsn == toFsn ? ", frame " + fromFsn : ", frames " + fromFsn + ".." + toFsn);
    }
    if (table != null) {
      text.append(", table '").append(table).append('\'');
    }
    if (fromRow > 0) {
      text.append(", rows ").append(fromRow).append(" to ").append(toRow);
      text.append(" of partition ").append(partition);
      text.append(batch < 0 ? "" : " of batch " + batch);
    }
    if (server != null) {
      text.append(", host ").append(server);
    }
    text.append(", policy ").append(policy).append(": ").append(message);
    return deadLetter == null ? text.toString() : text + " [kept in " + deadLetter + "]";
  }

  void appendJson(JsonObject to) {
    to.put("category", category).put("policy", policy).put("status", status);
    to.put("message", message).put("table", table);
    to.put("from_fsn", fromFsn).put("to_fsn", toFsn);
    to.put("from_row", fromRow).put("to_row", toRow);
    to.put("query_id", queryId).put("batch", batch).put("partition", partition);
    to.put("executor", executorId).put("host", host).put("slot", slot).put("server", server);
    to.put("at", at.toString()).put("dead_letter", deadLetter);
  }
}
