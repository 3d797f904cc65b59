package org.questdbsf.staged;

import java.util.List;
import java.util.function.Consumer;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.staged.ending.Ending;
import org.questdbsf.staged.ending.InterruptHold;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;

/**
 * An overwrite, an atomic append, a table's creation or a DELETE, as Spark's driver runs it. The
 * tasks write to a temporary staging table, whose rows reach the user's table, the target, only
 * when all are there.
 *
 * <p>Each phase is a type, which only the phase before it returns:
 *
 * <pre>
 * StagedWrite --prepare--&gt; PreparedWrite --plan--&gt; PlannedWrite --open--&gt; OpenWrite --commit
 *                           |         |              ^
 *                        delete   defineTable        | plan
 *                                     +-------&gt; DefinedWrite --commitWithoutRows
 * </pre>
 *
 * <p>This object stands for the write throughout, and {@link #close} ends it in any phase.
 * Blocking, and interruptible within the limits of {@code InterruptHold}; one thread at a time.
 */
public final class StagedWrite {
  /** How long a change may go on after a stop. */
  public static final long GRACE_MILLIS = 20_000;

  private final SqlOverHttp sql;
  private final List<Endpoint> hosts;
  private final long timeoutMillis;
  private final StagedRequest request;
  private final InterruptHold hold;
  private final WriteListeners listeners = new WriteListeners();

  private Allowed allowed = Allowed.NONE;

  /** Null until the write is prepared. */
  private volatile WriteScope scope;

  /**
   * Touches no server yet.
   *
   * @param timeoutMillis how long the server may apply nothing, or not answer; 0 for no limit
   */
  public StagedWrite(ConnectSettings servers, String table, Replaced replaced, long timeoutMillis) {
    this(servers, StagedRequest.replacing(table, replaced), timeoutMillis, EngineContext.shared());
  }

  /** Any write, with the connections of a given context. */
  public StagedWrite(
      ConnectSettings servers, StagedRequest request, long timeoutMillis, EngineContext engine) {
    this.sql = new SqlOverHttp(servers, engine).with(Retry.within(timeoutMillis));
    this.hosts = servers.endpoints();
    this.timeoutMillis = timeoutMillis;
    this.request = request;
    this.hold =
        new InterruptHold(timeoutMillis > 0 ? Math.min(timeoutMillis, GRACE_MILLIS) : GRACE_MILLIS);
  }

  /** Passes each later warning to a listener, instead of the log. */
  public void warnThrough(Consumer<Warning> listener) {
    listeners.warnThrough(listener);
  }

  /** Passes the name of each later step, such as "inserting rows", to a listener on any thread. */
  public void showStepsThrough(Consumer<String> listener) {
    listeners.showStepsThrough(listener);
  }

  /** Lifts the rules for views that the user has listed. Call this before {@link #prepare}. */
  public StagedWrite allowingForViews(Allowed lifted) {
    allowed = lifted;
    return this;
  }

  /** The warnings that this write has given, as about views and about tables that are left. */
  public List<Warning> notes() {
    return listeners.notes();
  }

  /** What is known of the table's rows, once the commit or the DELETE has ended. */
  public TargetState targetState() {
    return scope == null ? TargetState.UNCHANGED : scope.targetState();
  }

  /** Whether the table still lacks rows of an earlier write, once this one has ended. */
  public boolean leavesGap() {
    return scope != null && scope.context().otherWrites().leavesGap();
  }

  /** The request as it was given. */
  public StagedRequest request() {
    return request;
  }

  /** The target's name, in the server's spelling once the write is prepared. */
  public String table() {
    return scope == null ? request.table() : scope.context().names().target();
  }

  /** The name of the table that the tasks write to. */
  public String stagingName() {
    return request.names().staging();
  }

  /**
   * Finishes what dead writes have left, and checks that this write can be done. Call this before
   * the write reads anything.
   */
  public PreparedWrite prepare() throws InterruptedException {
    PreparedWrite prepared =
        new Preparation(sql, hosts, timeoutMillis, request, hold, listeners).run();
    scope = prepared.scope();
    scope.context().views().allow(allowed);
    return prepared;
  }

  /** Only finishes what dead writes have left, for an append that is committed in another way. */
  public void recover() throws InterruptedException {
    new Preparation(sql, hosts, timeoutMillis, request, hold, listeners).recover();
  }

  /**
   * Stops the commit or the DELETE as an interrupt does, also one that has yet to begin. Works on
   * any thread, and does not wait.
   *
   * @return the longest that a change may go on, in milliseconds; 0 if none has begun
   */
  public long stop() {
    return hold.stop();
  }

  /** The error for a write that {@link #stop} has ended with an InterruptedException. */
  public SfException cancelled() {
    Obstacle stop = Obstacle.of(ErrorCode.CONNECT_FAILED, "the statement was cancelled");
    return Ending.before(stop, request, hosts.get(0)).with(Reason.CANCELLED);
  }

  /**
   * Drops this write's tables, unless a failed commit has said that they keep its rows. Works on
   * any thread, also an interrupted one, and never throws. A second call does nothing.
   */
  public void close() {
    if (scope != null) {
      scope.close();
    }
  }
}
