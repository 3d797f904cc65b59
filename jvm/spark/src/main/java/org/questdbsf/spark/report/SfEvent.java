package org.questdbsf.spark.report;

import java.io.Serializable;
import java.time.Instant;
import org.questdbsf.runtime.EngineContext;

/**
 * An event for handlers on the driver.
 *
 * @param kind what it is
 * @param at when
 * @param queryId Spark's id of the query
 * @param executorId Spark's id of the executor, or null if it is about the query
 * @param host the executor's host, or null
 * @param message one line for people
 * @param error the error, or null if {@code kind} is another
 * @param write what a batch write did that ended, or null for anything else
 */
public record SfEvent(
    Kind kind,
    Instant at,
    String queryId,
    String executorId,
    String host,
    String message,
    SfErrorEvent error,
    WriteSummary write)
    implements Serializable {

  /** Sorts of events. */
  public enum Kind {
    /** A query began to write; the message says what its {@code commit_on} survives. */
    STARTED,
    /** A refusal, the end of a lane, a row that fails its task. */
    ERROR,
    /** An executor's state is another; the message is as the metric {@code health}. */
    HEALTH,
    /** A table was suspended or resumed, as an executor saw it; the message says which. */
    TABLE,
    /** Rows of a task went to {@code dead_letter_dir}; the message says how many, where and why. */
    DEAD_LETTER,
    /**
     * A query was stopped, or a batch write committed; the message says so, and what is still to be
     * delivered.
     */
    ENDED,
    /** A query or a batch write failed; the message says why, and what is still to be delivered. */
    FAILED
  }

  /** An event about an error. */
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

  /** Returns a copy attributed to this executor. */
  public static SfEvent ofTable(Instant at, String queryId, String message) {
    ExecutorId here = ExecutorId.here();
    return new SfEvent(Kind.TABLE, at, queryId, here.id(), here.host(), message, null, null);
  }

  /** Returns a copy attributed to this executor and a committed task. */
  public static SfEvent ofDeadLetters(String queryId, String message) {
    ExecutorId here = ExecutorId.here();
    return new SfEvent(
        Kind.DEAD_LETTER,
        EngineContext.shared().clock().now(),
        queryId,
        here.id(),
        here.host(),
        message,
        null,
        null);
  }

  public static SfEvent ofQuery(Kind kind, String queryId, String message) {
    return ofQuery(kind, queryId, message, null);
  }

  /** About a whole query, or a batch write; {@code write} may be null. */
  public static SfEvent ofQuery(Kind kind, String queryId, String message, WriteSummary write) {
    return new SfEvent(
        kind, EngineContext.shared().clock().now(), queryId, null, null, message, null, write);
  }

  /** The same as one JSON object, names in snake_case. */
  public String toJson() {
    JsonObject json = new JsonObject();
    json.put("kind", kind.name().toLowerCase(java.util.Locale.ROOT)).put("at", at.toString());
    json.put("query_id", queryId).put("executor", executorId).put("host", host);
    json.put("message", message);
    if (error != null) {
      JsonObject inner = new JsonObject();
      error.appendJson(inner);
      json.put("error", inner);
    }
    if (write != null) {
      json.put("write", write.json());
    }
    return json.toString();
  }
}
