package org.questdbsf.spark.monitor;

import java.util.Map;
import java.util.WeakHashMap;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.monitor.state.Caller;

/** Tells the clients of Spark Connect apart. Thread-safe. */
public final class Callers {
  /** Spark Connect tags the jobs of each request. */
  private static final String CONNECT_TAG = "SparkConnect_OperationTag";

  private final Map<SparkSession, Caller> bySession = new WeakHashMap<>();
  private long clients;

  /** For whom this thread runs a statement. A {@code foreachBatch} acts for its stream's client. */
  public Caller current(SparkSession session) {
    String tags = session.sparkContext().getLocalProperty("spark.job.tags");
    if (tags == null || !tags.contains(CONNECT_TAG)) {
      return Caller.APPLICATION;
    }
    return of(Streams.batchIn(session).map(batch -> batch.stream().sparkSession()).orElse(session));
  }

  private synchronized Caller of(SparkSession session) {
    return bySession.computeIfAbsent(session, key -> new Caller(++clients));
  }
}
