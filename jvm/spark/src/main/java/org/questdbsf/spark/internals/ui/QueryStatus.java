package org.questdbsf.spark.internals.ui;

import java.lang.ref.WeakReference;
import java.util.LinkedHashMap;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Streams;

/**
 * The message of {@code query.status}. Spark has no API to set it, so this uses reflection; on a
 * Spark that differs, the message stays Spark's own. Thread-safe.
 */
public final class QueryStatus {

  /** Null if it was not found. Weak, since the driver remembers runs long after their end. */
  private final WeakReference<StreamingQuery> found;

  private String replaced; // Spark's message; null while it is shown

  /** Looks in all sessions, because {@code foreachBatch} runs in a copy of the query's. */
  public QueryStatus(SparkSession session, String queryId) {
    this.found = Streams.find(session, queryId).map(WeakReference::new).orElse(null);
  }

  /** The query's name; null if it has none, or has ended. */
  public String name() {
    StreamingQuery execution = running();
    return execution == null ? null : execution.name();
  }

  /** Whether the query is known to run. */
  public boolean runs() {
    return running() != null;
  }

  /** Whether the query is known to have been stopped. */
  public boolean stopped() {
    return found != null && running() == null;
  }

  private StreamingQuery running() {
    StreamingQuery execution = found == null ? null : found.get();
    return execution != null && execution.isActive() ? execution : null;
  }

  /** Replaces Spark's message. Only while the query's thread waits, or Spark would race with it. */
  public synchronized void show(String message) {
    StreamingQuery execution = running();
    if (execution != null) {
      replaced = replaced == null ? execution.status().message() : replaced;
      set(execution, message);
    }
  }

  /**
   * Updates the health in the last progress report, which keeps the sink's own map. Spark makes no
   * report while a batch waits, so the last one would say "ok" throughout an outage.
   */
  public void showInLastProgress(String health) {
    StreamingQuery execution = running();
    StreamingQueryProgress last = execution == null ? null : execution.lastProgress();
    if (last != null && last.sink().metrics() instanceof LinkedHashMap<String, String> metrics) {
      metrics.replace("health", health);
    }
  }

  /** Puts Spark's message back. */
  public synchronized void restore() {
    StreamingQuery execution = running();
    if (replaced != null && execution != null) {
      set(execution, replaced);
    }
    replaced = null;
  }

  private static void set(StreamingQuery execution, String message) {
    Hook.DISPLAY.attempt(
        () -> {
          Object owner;
          try {
            owner = Scala.call(execution, "getLatestExecutionContext");
          } catch (NoSuchMethodException e) {
            owner = execution; // Spark 3.5
          }
          return Scala.call(owner, "updateStatusMessage", message);
        });
  }
}
