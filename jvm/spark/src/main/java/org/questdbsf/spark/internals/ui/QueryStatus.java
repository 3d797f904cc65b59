package org.questdbsf.spark.internals.ui;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.ref.WeakReference;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Streams;

/**
 * One run of a stream, as its user sees it: its status, its progress and its end. Spark has no API
 * to set the message of {@code query.status}, so this uses reflection; on a Spark that differs, the
 * message stays Spark's own. Thread-safe.
 */
public final class QueryStatus {

  /** Null if it was not found. Weak, since the driver remembers runs long after their end. */
  private final WeakReference<StreamingQuery> found;

  private final Map<?, ?> active; // all running streams by id; empty if Spark does not tell
  private final UUID id;
  private final UUID runId;
  private final String name;
  private String replaced; // Spark's message; null while it is shown

  /** The error that has ended a stream, with its stack trace. */
  public record Death(Instant at, String trace) {}

  /**
   * Looks in all sessions, because {@code foreachBatch} runs in a copy of the query's.
   *
   * @param queryId null for a write outside any stream
   */
  public QueryStatus(SparkSession session, String queryId) {
    StreamingQuery query = queryId == null ? null : Streams.find(session, queryId).orElse(null);
    this.found = query == null ? null : new WeakReference<>(query);
    this.active = query == null ? Map.of() : Streams.active(session).orElse(Map.of());
    this.id = query == null ? null : query.id();
    this.runId = query == null ? null : query.runId();
    this.name = query == null ? null : query.name();
  }

  /** Null if the query has none. */
  public String name() {
    return name;
  }

  /** Spark's id of this run; null if it is not known. */
  public UUID runId() {
    return runId;
  }

  /** Whether the query is known to have been stopped. */
  public boolean stopped() {
    return found != null && running() == null;
  }

  /** Whether a later run of the query has been started. */
  public boolean isRestarted() {
    return stopped() && active.get(id) instanceof StreamingQuery now && !now.runId().equals(runId);
  }

  /** The query, unless it is unknown or long gone. */
  public Optional<StreamingQuery> query() {
    return Optional.ofNullable(found == null ? null : found.get());
  }

  private StreamingQuery running() {
    return query().filter(StreamingQuery::isActive).orElse(null);
  }

  /** Why a query has failed. It is known before Spark tells its listeners. */
  public static Optional<Death> deathOf(StreamingQuery query) {
    if (query.exception().isEmpty()) {
      return Optional.empty();
    }
    var error = query.exception().get();
    StringWriter trace = new StringWriter();
    (error.getCause() == null ? error : error.getCause()).printStackTrace(new PrintWriter(trace));
    return Optional.of(new Death(Instant.ofEpochMilli(error.time()), trace.toString()));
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
   * Updates some metrics in the last progress report, which keeps the sink's own map. Spark makes
   * no report while a batch waits or after a failure, so the last one would go on saying "ok".
   */
  public void showInLastProgress(Map<String, String> values) {
    StreamingQueryProgress last = query().map(StreamingQuery::lastProgress).orElse(null);
    if (last != null && last.sink().metrics() instanceof LinkedHashMap<String, String> metrics) {
      values.forEach(metrics::replace);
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
    Hook.DISPLAY.attempt(() -> {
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
