package org.questdbsf.spark.deadletter;

import java.io.Serializable;
import java.util.Optional;
import java.util.UUID;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.spark.internals.Streams;

/**
 * The write that dead letters come from. A file's name says which batch it belongs to and which
 * attempt wrote it: {@code <query>-<batch>-<partition>-<run>_<write>-<task>}. {@link SavedFile} and
 * the Python package read these names.
 *
 * @param query the id of the stream, also for a write in its {@code foreachBatch}; otherwise the id
 *     of the batch write
 * @param enclosingBatch the micro-batch whose {@code foreachBatch} makes the write; otherwise −1
 * @param run differs after each restart of the stream
 * @param write differs among the writes of one {@code foreachBatch}
 */
public record Origin(String query, long enclosingBatch, String run, String write)
    implements Serializable {

  /** The origin of the write that this thread starts. */
  static Origin of(SparkSession session, String queryId) {
    SparkContext context = session.sparkContext();
    String streamId = context.getLocalProperty("sql.streaming.queryId");
    String batch = context.getLocalProperty("streaming.sql.batchId");
    Optional<StreamingQuery> enclosing =
        batch == null || queryId.equals(streamId)
            ? Optional.empty()
            : Streams.find(session, streamId);
    return enclosing
        .map(s -> new Origin(streamId, Long.parseLong(batch), token(s.runId()), newToken()))
        .orElseGet(() -> new Origin(queryId, -1, newToken(), "0"));
  }

  static String newToken() {
    return token(UUID.randomUUID());
  }

  private static String token(UUID id) {
    return Long.toHexString(id.getLeastSignificantBits());
  }

  /** Whether a stream's {@code foreachBatch} makes the write. */
  public boolean inForeachBatch() {
    return enclosingBatch >= 0;
  }

  /** The part that all file names of a batch share. The epoch of a batch write is −1. */
  String batch(long epoch) {
    return query + "-" + (inForeachBatch() ? enclosingBatch : epoch);
  }

  /** The name of one attempt of a task. */
  public String attempt(long epoch, int partition, long taskId) {
    return batch(epoch) + "-" + partition + "-" + run + "_" + write + "-" + taskId;
  }
}
