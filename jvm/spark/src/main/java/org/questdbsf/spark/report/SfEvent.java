package org.questdbsf.spark.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Serializable;
import java.time.Instant;
import java.util.Locale;
import org.questdbsf.Internal;
import org.questdbsf.Stable;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.EngineContext;

/**
 * An event for handlers on the driver.
 *
 * @param kind the type of event
 * @param at the time of the event
 * @param queryId Spark's id of the query
 * @param executorId Spark's id of the executor, or null if it is about the query
 * @param host the executor's host, or null
 * @param message one line for display
 * @param error the error; null unless {@code kind} is ERROR
 * @param write the summary of a finished batch write; otherwise null
 * @param warningCode the name of a {@link WarningCode}; null unless {@code kind} is WARNING
 */
@Stable
public record SfEvent(
    Kind kind,
    Instant at,
    String queryId,
    String executorId,
    String host,
    String message,
    SfErrorEvent error,
    WriteSummary write,
    String warningCode)
    implements Serializable {

  /** The types of event. */
  @Stable
  public enum Kind {
    /** A query began to write; the message says what its {@code commit_on} survives. */
    STARTED,
    /** A server refusal, a failed lane, or a row that fails its task. */
    ERROR,
    /**
     * The health of a write, or of one of its executors, changed. The message has the format of the
     * {@code health} metric.
     */
    HEALTH,
    /** A table was suspended or resumed, as an executor saw it; the message says which. */
    TABLE,
    /** Rows of a task went to {@code dead_letter_dir}; the message says how many, where and why. */
    DEAD_LETTER,
    /** A query was stopped or a batch write committed. The message lists any undelivered rows. */
    ENDED,
    /** A query or batch write failed. The message gives the cause and any undelivered rows. */
    FAILED,
    /** A query goes on, but rows are lost, stranded or probably wrong; the message says why. */
    WARNING
  }

  /** Creates an event without a warning code. */
  public SfEvent(
      Kind kind,
      Instant at,
      String queryId,
      String executorId,
      String host,
      String message,
      SfErrorEvent error,
      WriteSummary write) {
    this(kind, at, queryId, executorId, host, message, error, write, null);
  }

  /** An event about an error. */
  @Internal
  public static SfEvent of(SfErrorEvent error) {
    return new SfEvent(
        Kind.ERROR,
        error.at(),
        error.queryId(),
        error.executorId(),
        error.host(),
        error.describe(),
        error,
        null);
  }

  /** Creates a TABLE event from this executor. */
  @Internal
  public static SfEvent ofTable(Instant at, String queryId, String message) {
    ExecutorId here = ExecutorId.here();
    return new SfEvent(Kind.TABLE, at, queryId, here.id(), here.host(), message, null, null);
  }

  /** Creates a WARNING event with a code from this executor. */
  @Internal
  public static SfEvent ofWarning(Instant at, String queryId, WarningCode code, String message) {
    ExecutorId here = ExecutorId.here();
    return new SfEvent(
        Kind.WARNING, at, queryId, here.id(), here.host(), message, null, null, code.name());
  }

  /** Creates a DEAD_LETTER event from this executor. */
  @Internal
  public static SfEvent ofDeadLetters(String queryId, String message) {
    ExecutorId here = ExecutorId.here();
    Instant at = EngineContext.shared().clock().now();
    return new SfEvent(Kind.DEAD_LETTER, at, queryId, here.id(), here.host(), message, null, null);
  }

  @Internal
  public static SfEvent ofQuery(Kind kind, String queryId, String message) {
    return ofQuery(kind, queryId, message, null);
  }

  /** Creates an event about a whole query or batch write; {@code write} may be null. */
  @Internal
  public static SfEvent ofQuery(Kind kind, String queryId, String message, WriteSummary write) {
    return new SfEvent(
        kind, EngineContext.shared().clock().now(), queryId, null, null, message, null, write);
  }

  /** Returns the event as a JSON object with snake_case names. */
  public String toJson() {
    return Json.text(json());
  }

  ObjectNode json() {
    ObjectNode json = Json.object();
    json.put("kind", kind.name().toLowerCase(Locale.ROOT)).put("at", at.toString());
    json.put("query_id", queryId).put("executor", executorId).put("host", host);
    json.put("message", message);
    if (warningCode != null) {
      json.put("warning_code", warningCode);
    }
    if (error != null) {
      json.set("error", error.json());
    }
    if (write != null) {
      json.set("write", write.json());
    }
    return json;
  }
}
