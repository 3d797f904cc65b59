package org.questdbsf.spark.catalog.catalyst;

import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import org.apache.spark.sql.catalyst.plans.logical.CreateTable;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.streaming.OutputMode;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryListener;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;

/**
 * Tells the calls of {@code writeStream.toTable} from those of statements, and finds the options
 * that {@code toTable} does not pass to a catalog. Spark calls {@code onQueryStarted} on the
 * stream's thread while {@code toTable} waits, so a sink can learn its options before that call
 * returns.
 */
public final class ToTable {
  private ToTable() {}

  /** A table that wants to know its write when the stream starts. */
  public interface Sink extends WriteTarget {
    /** Runs on the stream's thread, unless {@link Hook#STREAM} fails. Spark ignores errors here. */
    void started(LogicalWriteInfo info, WritePlan plan, boolean completeMode);
  }

  /** Whether this thread is known to neither plan nor run a statement. */
  public static boolean isOutsideStatement() {
    return Hook.STATEMENT
        .attempt(() ->
            QueryPlanningTracker.get().isEmpty() && Sessions.running(SparkSession.active()) == null)
        .orElse(false);
  }

  /** Whether this thread is known to run a CREATE TABLE such as {@code toTable} builds. */
  public static boolean isCreateWithoutSql() {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running != null
              && running.logical() instanceof CreateTable create
              && !create.ignoreIfExists()
              && create.origin().sqlText().isEmpty()
              && PlanLookup.isSql() == Answer.NO;
        })
        .orElse(false);
  }

  /** From now on, tells each {@link Sink} of this session when its stream starts. */
  public static synchronized void listenTo(SparkSession session) {
    if (Stream.of(session.streams().listListeners()).noneMatch(Listener.class::isInstance)) {
      session.streams().addListener(new Listener(session));
    }
  }

  private record Start(Sink sink, LogicalWriteInfo info, boolean completeMode) {
    /** Returns null for a stream with another kind of sink. */
    static Start of(StreamingQuery stream) throws ReflectiveOperationException {
      if (!(Scala.call(stream, "sink") instanceof Sink sink)) {
        return null;
      }
      return new Start(
          sink,
          new WritePlan.Info(
              stream.id().toString(), Streams.plan(stream).schema(), Streams.options(stream)),
          OutputMode.Complete().equals(Scala.call(stream, "outputMode")));
    }

    void announce() {
      WritePlan plan = PlanLookup.of(sink, info);
      sink.started(plan.corrected(info), plan, completeMode);
    }
  }

  /** {@link Streams#sink} would open the stream's sources before Spark has prepared its session. */
  @SuppressWarnings("serial") // Spark 4 declares all listeners serializable
  private static final class Listener extends StreamingQueryListener {
    private final SparkSession session;

    Listener(SparkSession session) {
      this.session = session;
    }

    @Override
    public void onQueryStarted(QueryStartedEvent event) {
      Streams.find(session, event.id().toString())
          .flatMap(stream -> Hook.STREAM.attempt(() -> Start.of(stream)))
          .ifPresent(start -> {
            SparkSession.setActiveSession(session); // the new thread may have none yet
            start.announce();
          });
    }

    @Override
    public void onQueryProgress(QueryProgressEvent event) {}

    @Override
    public void onQueryTerminated(QueryTerminatedEvent event) {}
  }
}
