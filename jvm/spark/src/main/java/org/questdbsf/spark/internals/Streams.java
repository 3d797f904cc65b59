package org.questdbsf.spark.internals;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.streaming.OutputMode;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryStatus;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/** The running streams of all sessions. A stream's own thread has a copy of the user's session. */
public final class Streams {
  /** Spark's messages for a stream between two triggers. */
  private static final Set<String> IDLE =
      Set.of("Waiting for data to arrive", "Waiting for next trigger");

  private Streams() {}

  /** Whether a running stream will end by itself, or has not finished its first trigger. */
  public static boolean isBusy(StreamingQuery query) {
    StreamingQueryStatus status = query.status();
    boolean rests = IDLE.contains(status.message()) && !status.isTriggerActive();
    return query.isActive() && (endsByItself(query) || query.lastProgress() == null && !rests);
  }

  /** Whether a stream has found input, and has not finished its micro-batch. */
  public static boolean isInBatch(StreamingQuery query) {
    StreamingQueryStatus status = query.status();
    return status.isTriggerActive() && status.isDataAvailable();
  }

  /** The ids of the streams that are {@linkplain #isInBatch in a micro-batch}. */
  public static List<String> idsInBatch(SparkSession session) {
    return batches(session).stream()
        .map(Batch::stream)
        .filter(Streams::isInBatch)
        .map(stream -> stream.id().toString())
        .toList();
  }

  /** A running stream with its newest micro-batch, and the copy of the session that runs it. */
  public record Batch(StreamingQuery stream, long number, Object session) {}

  /** The micro-batch that runs in this session, which is then a stream's own copy. */
  public static Optional<Batch> batchIn(SparkSession session) {
    return batches(session).stream().filter(batch -> batch.session == session).findFirst();
  }

  /**
   * The micro-batch whose rows this thread's statement reads, on whichever thread. The frame that
   * {@code foreachBatch} gets has the stream's copy of the session. A statement of another session,
   * as with Spark Connect, has that copy in a leaf of its plan.
   */
  public static Optional<Batch> batchOfStatement(SparkSession session) {
    List<Batch> batches = batches(session);
    if (batches.isEmpty()) {
      return Optional.empty();
    }
    List<Object> origins = Hook.STATEMENT.attempt(() -> originsOfLeaves(session)).orElse(List.of());
    return Stream.concat(Stream.of(session), origins.stream())
        .flatMap(origin -> batches.stream().filter(batch -> batch.session == origin))
        .findFirst();
  }

  private static List<Object> originsOfLeaves(SparkSession session)
      throws ReflectiveOperationException {
    List<Object> origins = new ArrayList<>();
    QueryExecution running = Sessions.running(session);
    if (running != null) {
      for (LogicalPlan node : Trees.nodes(running.analyzed())) {
        if (node.nodeName().equals("LogicalRDD")) {
          origins.addAll(Scala.list(Scala.call(node, "otherCopyArgs"), Object.class));
        }
      }
    }
    return origins;
  }

  private static List<Batch> batches(SparkSession session) {
    Optional<Collection<?>> all = active(session).map(Map::values);
    return all.orElseGet(() -> ofOwnAndDefault(session)).stream()
        .flatMap(one -> Hook.STREAM.attempt(() -> batchOf((StreamingQuery) one)).stream())
        .toList();
  }

  private static Batch batchOf(StreamingQuery stream) throws ReflectiveOperationException {
    Object plan = Scala.call(execution(stream), "lastExecution");
    if (plan == null) {
      return null;
    }
    return new Batch(
        stream, (Long) Scala.call(plan, "currentBatchId"), Scala.call(plan, "sparkSession"));
  }

  /** Whether this thread runs a stream. The JVM need not have a session. */
  public static boolean isOnThisThread() {
    var session = SparkSession.getActiveSession().orElse(SparkSession::getDefaultSession);
    return session.isDefined() && current(session.get()) != null;
  }

  /** The {@code queryName} of a running stream, or null. The JVM need not have a session. */
  public static String name(String id) {
    var session = SparkSession.getActiveSession().orElse(SparkSession::getDefaultSession);
    return session.isDefined()
        ? find(session.get(), id).map(StreamingQuery::name).orElse(null)
        : null;
  }

  /** The id of the stream that this thread of the driver runs, or null. */
  public static String current() {
    return current(SparkSession.active());
  }

  /** As {@link #current()}, on a thread that may have no active session. */
  public static String current(SparkSession session) {
    return session.sparkContext().getLocalProperty("sql.streaming.queryId");
  }

  /** The running streams by their ids, as they come and go; empty if Spark does not tell. */
  public static Optional<Map<?, ?>> active(SparkSession session) {
    return Hook.QUERIES.attempt(() -> session.sharedState().activeStreamingQueries());
  }

  /** Returns empty if the stream has ended, or if Spark does not tell. */
  public static Optional<StreamingQuery> find(SparkSession session, String id) {
    Optional<Collection<?>> all = active(session).map(Map::values);
    return Hook.STREAM.attempt(() -> {
      for (Object one : all.orElseGet(() -> ofOwnAndDefault(session))) {
        StreamingQuery stream = (StreamingQuery) one;
        if (stream.id().toString().equals(id)) {
          return all.isPresent() ? stream : (StreamingQuery) execution(stream);
        }
      }
      return null;
    });
  }

  /** Spark's public list has only the streams that one session has started. */
  private static List<StreamingQuery> ofOwnAndDefault(SparkSession session) {
    var byDefault = SparkSession.getDefaultSession();
    return Stream.of(session, byDefault.isDefined() ? byDefault.get() : session)
        .flatMap(one -> Stream.of(one.streams().active()))
        .toList();
  }

  /** Whether this is known to be a stream's newest micro-batch. */
  public static boolean isAtBatch(StreamingQuery stream, long batch) {
    return Hook.STREAM
        .attempt(() -> {
          Object plan = Scala.call(execution(stream), "lastExecution");
          return plan != null && (Long) Scala.call(plan, "currentBatchId") == batch;
        })
        .orElse(false);
  }

  /** The directory of a stream's checkpoint, also of a temporary one. */
  public static Optional<String> checkpoint(StreamingQuery stream) {
    return Hook.CHECKPOINT.attempt(
        () -> (String) Scala.call(execution(stream), "resolvedCheckpointRoot"));
  }

  /** Who has chosen the directory of a checkpoint. */
  public enum CheckpointKind {
    /** The user, with the option, or with the session's setting and a query name. */
    NAMED,
    /** Spark, as a random folder below the session's setting. */
    GENERATED,
    /** Spark, which deletes it when the stream stops. */
    TEMPORARY
  }

  /** The path cannot tell, because a user may name a folder that Spark has once generated. */
  public static Optional<CheckpointKind> checkpointKind(StreamingQuery stream) {
    return Hook.STREAM.attempt(() -> {
      if (options(stream).containsKey("checkpointLocation")) {
        return CheckpointKind.NAMED;
      } else if ((Boolean) Scala.field(execution(stream), "deleteCheckpointOnStop")) {
        return CheckpointKind.TEMPORARY;
      }
      return stream.name() == null ? CheckpointKind.GENERATED : CheckpointKind.NAMED;
    });
  }

  /** The options of a stream's {@code writeStream}. */
  public static CaseInsensitiveStringMap options(StreamingQuery stream)
      throws ReflectiveOperationException {
    return new CaseInsensitiveStringMap(
        Scala.texts(Scala.field(execution(stream), "extraOptions")));
  }

  /** When a stream's current trigger began, in epoch millis. */
  public static Optional<Long> triggerBegan(StreamingQuery stream) {
    String name = "currentTriggerStartTimestamp";
    String inSpark3 = "org$apache$spark$sql$execution$streaming$ProgressReporter$$" + name;
    return Hook.TRIGGER.attempt(() -> {
      Object running = execution(stream);
      return (Long)
          (Scala.has(running, inSpark3)
              ? Scala.call(running, inSpark3)
              : Scala.call(Scala.call(running, "getLatestExecutionContext"), name));
    });
  }

  /** Whether a stream is known to end when it has processed its input. */
  public static boolean endsByItself(StreamingQuery stream) {
    return trigger(stream)
        .filter(Set.of("AvailableNowTrigger$", "OneTimeTrigger$")::contains)
        .isPresent();
  }

  /** Whether a stream is known to end after its first trigger, even if that has a batch. */
  public static boolean runsOnce(StreamingQuery stream) {
    return trigger(stream).filter("OneTimeTrigger$"::equals).isPresent();
  }

  /** Whether a stream is known to run in update mode, also one with {@code foreachBatch}. */
  public static boolean isInUpdateMode(SparkSession session, String id) {
    return find(session, id).map(Streams::updateMode).orElse(Answer.UNKNOWN) == Answer.YES;
  }

  public static Answer updateMode(StreamingQuery stream) {
    return outputMode(stream)
        .map(mode -> Answer.of(OutputMode.Update().equals(mode)))
        .orElse(Answer.UNKNOWN);
  }

  public static Optional<OutputMode> outputMode(StreamingQuery stream) {
    return Hook.MODE.attempt(() -> (OutputMode) Scala.call(execution(stream), "outputMode"));
  }

  private static Optional<String> trigger(StreamingQuery stream) {
    return Hook.TRIGGER.attempt(
        () -> Scala.call(execution(stream), "trigger").getClass().getSimpleName());
  }

  /** The session in which a stream runs its micro-batches. */
  public static SparkSession copyOfSession(StreamingQuery stream)
      throws ReflectiveOperationException {
    return (SparkSession) Scala.field(execution(stream), "sparkSessionForStream");
  }

  /** The query that {@code start()} returns only wraps the one that runs. */
  private static Object execution(StreamingQuery stream) throws ReflectiveOperationException {
    return Scala.has(stream, "streamingQuery") ? Scala.call(stream, "streamingQuery") : stream;
  }

  /** The rows and the options of a stream's write. */
  public record Sink(StructType rows, Map<String, String> options) {}

  /**
   * What a stream writes. A table of the catalog otherwise learns that with the first micro-batch.
   * Call it on the stream's thread.
   */
  public static Optional<Sink> sink(StreamingQuery stream) {
    return Hook.STREAM.attempt(() -> {
      Object write = Scala.call(stream, "logicalPlan");
      return new Sink(plan(stream).schema(), Scala.texts(Scala.call(write, "writeOptions")));
    });
  }

  public static LogicalPlan plan(StreamingQuery stream) throws ReflectiveOperationException {
    return (LogicalPlan) Scala.call(stream, "analyzedPlan");
  }

  /** No plan has the trigger, and Spark 3.5 lacks the class of this one. */
  public static Answer isRealTime(SparkSession session, String id) {
    return find(session, id)
        .flatMap(Streams::trigger)
        .map(trigger ->
            switch (trigger) {
              case "RealTimeTrigger" -> Answer.YES;
              case "ProcessingTimeTrigger", "AvailableNowTrigger$", "OneTimeTrigger$" -> Answer.NO;
              default -> Answer.UNKNOWN;
            })
        .orElse(Answer.UNKNOWN);
  }
}
