package org.questdbsf.spark.internals;

import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.streaming.StreamingQuery;

/** The running streams of all sessions. A stream's own thread has a copy of the user's session. */
public final class Streams {
  private Streams() {}

  /** The id of the stream that this thread of the driver runs, or null. */
  public static String current() {
    return SparkSession.active().sparkContext().getLocalProperty("sql.streaming.queryId");
  }

  /** Returns empty if the stream has ended, or if Spark does not tell. */
  public static Optional<StreamingQuery> find(SparkSession session, String id) {
    return Hook.STREAM.attempt(
        () -> {
          Map<?, ?> active = session.sharedState().activeStreamingQueries();
          return active.values().stream()
              .map(StreamingQuery.class::cast)
              .filter(stream -> stream.id().toString().equals(id))
              .findAny()
              .orElse(null);
        });
  }

  static LogicalPlan plan(StreamingQuery stream) throws ReflectiveOperationException {
    return (LogicalPlan) Scala.call(stream, "analyzedPlan");
  }

  /** No plan has the trigger, and Spark 3.5 lacks the class of this one. */
  static Answer isRealTime(SparkSession session, String id) {
    return find(session, id)
        .flatMap(stream -> Hook.STREAM.attempt(() -> Scala.call(stream, "trigger")))
        .map(
            trigger ->
                switch (trigger.getClass().getSimpleName()) {
                  case "RealTimeTrigger" -> Answer.YES;
                  case "ProcessingTimeTrigger", "AvailableNowTrigger$", "OneTimeTrigger$" ->
                      Answer.NO;
                  default -> Answer.UNKNOWN;
                })
        .orElse(Answer.UNKNOWN);
  }
}
