package org.questdbsf.spark.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Serializable;
import java.time.Instant;
import org.questdbsf.Internal;
import org.questdbsf.Stable;
import org.questdbsf.config.Policy;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;

/**
 * An error as handlers on the driver see it: a server refusal, a failed lane, a row that cannot be
 * written, or an outage that has ended a write.
 *
 * @param category the name of the engine's {@link Category}; for an unwritable row or a slot that
 *     cannot be opened, the name of the {@link org.questdbsf.error.ErrorCode}
 * @param cause the error as the engine reported it; a {@code LOCAL_FAILURE} in those two cases
 * @param slot directory of the slot, or the lane's name in memory; null for an unwritable row, and
 *     for an outage that no lane has reported
 * @param rows the affected rows and the task that wrote them
 * @param executor where the error occurred
 */
@Stable
public record SfErrorEvent(
    String category, SenderError cause, String slot, RowRange rows, ExecutorId executor)
    implements Serializable {

  /** Wraps a lane's error; {@code queryId} applies if the rows are unknown. */
  public static SfErrorEvent of(SenderError error, String slot, RowRange rows, String queryId) {
    boolean known = hasFrames(error) && !rows.equals(RowRange.UNKNOWN);
    RowRange affected = known ? rows : RowRange.unknown(queryId);
    return new SfErrorEvent(error.category().name(), error, slot, affected, ExecutorId.here());
  }

  /** Wraps a failure to open a slot for draining; {@code givenUp} means no retry. */
  @Internal
  public static SfErrorEvent of(SfException error, boolean givenUp, String slot, String queryId) {
    return local(error, givenUp ? Policy.HALT : Policy.RETRY, slot, RowRange.unknown(queryId));
  }

  /** Wraps a row error that fails its task. */
  public static SfErrorEvent of(SfException error, TaskRef task, String table, long row) {
    return local(error, Policy.HALT, null, new RowRange(task, table, row, row));
  }

  /** Describes an outage that has ended a write, if no lane has reported it. */
  public static SfErrorEvent ofOutage(String message, String table, TaskRef write, Instant at) {
    SenderError cause =
        new SenderError(
            Category.OUTAGE, Policy.HALT, -1, -1, 0, -1, table, 0, message, null, at, null);
    return new SfErrorEvent(
        Category.OUTAGE.name(), cause, null, new RowRange(write, table, 0, 0), ExecutorId.here());
  }

  private static SfErrorEvent local(SfException e, Policy policy, String slot, RowRange rows) {
    Instant now = EngineContext.shared().clock().now();
    SenderError cause =
        new SenderError(
            Category.LOCAL_FAILURE, policy, -1, -1, 0, -1, null, 0, e.detail(), null, now, null);
    return new SfErrorEvent(e.code().name(), cause, slot, rows, ExecutorId.here());
  }

  private static boolean hasFrames(SenderError error) {
    return error.toFsn() >= error.fromFsn();
  }

  public String policy() {
    return cause.policy().name();
  }

  public int status() {
    return cause.status();
  }

  public String message() {
    return cause.message();
  }

  public String server() {
    return cause.endpoint();
  }

  public Instant at() {
    return cause.at();
  }

  public String deadLetter() {
    return cause.deadLetter();
  }

  /** The table, or null if it is unknown. */
  public String table() {
    return cause.table() == null ? rows.table() : cause.table();
  }

  /** The first frame, −1 for none. */
  public long fromFsn() {
    return hasFrames(cause) ? cause.fromFsn() : -1;
  }

  public long toFsn() {
    return hasFrames(cause) ? cause.toFsn() : -1;
  }

  /** The first row's number in its task, from 1; 0 if unknown. */
  public long fromRow() {
    return rows.fromRow();
  }

  public long toRow() {
    return rows.toRow();
  }

  public String queryId() {
    return rows.task().queryId();
  }

  /** The micro-batch; −1 in a batch write or if unknown. */
  public long batch() {
    return rows.task().batch();
  }

  /** The partition, −1 if unknown. */
  public int partition() {
    return rows.task().partition();
  }

  public String executorId() {
    return executor.id();
  }

  public String host() {
    return executor.host();
  }

  /** One line for a log. */
  public String describe() {
    StringBuilder text = new StringBuilder(160).append(category);
    if (status() >= 0) {
      text.append(String.format(" (status 0x%02X)", status()));
    }
    if (fromFsn() >= 0) {
      text.append(fromFsn() == toFsn() ? ", frame " : ", frames " + fromFsn() + "..");
      text.append(toFsn());
    }
    if (table() != null) {
      text.append(", table '").append(table()).append('\'');
    }
    if (fromRow() > 0) {
      text.append(", rows ").append(fromRow()).append(" to ").append(toRow());
      text.append(" of partition ").append(partition());
      text.append(batch() < 0 ? "" : " of batch " + batch());
    }
    if (server() != null) {
      text.append(", host ").append(server());
    }
    text.append(", policy ").append(policy()).append(": ").append(message());
    return Escaping.message(text + (deadLetter() == null ? "" : " [kept in " + deadLetter() + "]"));
  }

  ObjectNode json() {
    ObjectNode to = Json.object();
    to.put("category", category).put("policy", policy()).put("status", status());
    to.put("message", message()).put("table", table());
    to.put("from_fsn", fromFsn()).put("to_fsn", toFsn());
    to.put("from_row", fromRow()).put("to_row", toRow());
    to.put("query_id", queryId()).put("batch", batch()).put("partition", partition());
    to.put("executor", executorId()).put("host", host()).put("slot", slot).put("server", server());
    return to.put("at", at().toString()).put("dead_letter", deadLetter());
  }
}
