package org.questdbsf.spark.driver;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.questdbsf.error.EscapingLogger;
import org.slf4j.Logger;

/**
 * The message of {@code query.status}. Spark has no API to set it, so this uses reflection; on a
 * Spark that differs, the message stays Spark's own. Thread-safe.
 */
final class QueryStatus {
  private static final Logger LOG = EscapingLogger.of(QueryStatus.class);

  private final StreamingQuery execution; // null if it was not found
  private String replaced; // Spark's message; null while it is shown

  /** Looks in all sessions, because {@code foreachBatch} runs in a copy of the query's. */
  QueryStatus(SparkSession session, String queryId) {
    StreamingQuery found = null;
    try {
      var active = (Map<?, ?>) call(call(session, "sharedState"), "activeStreamingQueries");
      found = (StreamingQuery) active.get(UUID.fromString(queryId));
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.debug("Cannot find query {}.", queryId, e);
    }
    this.execution = found;
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }

  /** Whether the query is known to have been stopped. */
  boolean stopped() {
    return execution != null && !execution.isActive();
  }

  /** Replaces Spark's message. Only while the query's thread waits, or Spark would race with it. */
  synchronized void show(String message) {
    if (execution != null && !stopped()) {
      replaced = replaced == null ? execution.status().message() : replaced;
      set(message);
    }
  }

  /**
   * Updates the health in the last progress report, which keeps the sink's own map. Spark makes no
   * report while a batch waits, so the last one would say "ok" throughout an outage.
   */
  void showInLastProgress(String health) {
    StreamingQueryProgress last = execution == null || stopped() ? null : execution.lastProgress();
    if (last != null && last.sink().metrics() instanceof LinkedHashMap<String, String> metrics) {
      metrics.replace("health", health);
    }
  }

  /** Puts Spark's message back. */
  synchronized void restore() {
    if (replaced != null && !stopped()) {
      set(replaced);
    }
    replaced = null;
  }

  private void set(String message) {
    try {
      Object owner;
      try {
        owner = call(execution, "getLatestExecutionContext");
      } catch (NoSuchMethodException e) {
        owner = execution; // Spark 3.5
      }
      owner.getClass().getMethod("updateStatusMessage", String.class).invoke(owner, message);
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.debug("Cannot set the status of query {}.", execution.id(), e);
    }
  }
}
