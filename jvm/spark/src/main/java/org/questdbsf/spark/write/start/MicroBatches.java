package org.questdbsf.spark.write.start;

import java.util.Optional;
import java.util.UUID;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.write.plan.EnclosingBatch;

/** Finds the micro-batch and the stream that a batch write belongs to. */
public final class MicroBatches {
  /** A local property that Spark sets on the thread of a stream. */
  private static final String MICRO_BATCH = "streaming.sql.batchId";

  private MicroBatches() {}

  /** The micro-batch that this thread runs; {@link WriteSpec#NO_BATCH} outside one. */
  public static long microBatch(SparkContext context) {
    String batch = context.getLocalProperty(MICRO_BATCH);
    return batch == null ? WriteSpec.NO_BATCH : Long.parseLong(batch);
  }

  /** The micro-batch in whose {@code foreachBatch} this thread runs. The JVM may lack a session. */
  @Nullable
  public static EnclosingBatch enclosingBatch() {
    if (!Streams.isOnThisThread()) {
      return null;
    }
    long batch = microBatch(SparkSession.active().sparkContext());
    if (batch == WriteSpec.NO_BATCH) {
      return null;
    }
    String stream = Streams.current();
    UUID runId =
        Streams.find(SparkSession.active(), stream).map(StreamingQuery::runId).orElse(null);
    return new EnclosingBatch(stream, batch, runId);
  }

  /** The micro-batch that answers for this thread's write: that of its rows, or of the thread. */
  @Nullable
  public static EnclosingBatch owningBatch() {
    EnclosingBatch ofThread = enclosingBatch();
    return Streams.batchOfStatement(SparkSession.active())
        .map(batch ->
            new EnclosingBatch(
                batch.stream().id().toString(), batch.number(), batch.stream().runId()))
        .orElse(ofThread);
  }

  /** Whether this thread's write is part of a micro-batch, which a restart may repeat. */
  public static boolean isInStream() {
    return streamAt(owningBatch()).isPresent();
  }

  /** Empty if the stream has moved on: a pool's thread keeps the batch in which it was created. */
  public static Optional<StreamingQuery> streamAt(@Nullable EnclosingBatch batch) {
    return Optional.ofNullable(batch)
        .flatMap(known -> Streams.find(SparkSession.active(), known.streamId()))
        .filter(stream -> Streams.isAtBatch(stream, batch.number()));
  }
}
