package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.ConnectionPermits;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Decides when a send loop may connect, and when it must give its connection permit to another
 * loop. A loop without a connection budget, such as a plain sender's, may always connect. Loop's
 * thread only, except for the methods of {@link ConnectionPermits.Holder}.
 */
final class PermitHolder implements ConnectionPermits.Holder {
  private static final Logger LOG = EscapingLogger.of(PermitHolder.class);
  private static final long POLL_NANOS = MILLISECONDS.toNanos(250);
  private static final long LEAST_NANOS = SECONDS.toNanos(1);

  /**
   * How long a permit is kept, as a multiple of the start-up time, which grows with the number of
   * symbols.
   */
  private static final int COST_FACTOR = 4;

  private final SendLoopContext context;
  private final Clock clock;
  private final Supplier<ConnectionBudget> budget; // null for no limit
  private final ConnectionPermits permits;
  private final Mailbox mailbox;
  private final StopSignal stopSignal;
  private final NoProgressLog noProgress;
  private boolean first = true;
  private boolean isAhead;
  private long began;
  private long length; // 0 until the first acknowledgement
  private boolean connected;
  private volatile String table = "";

  PermitHolder(
      SendLoopContext context,
      Supplier<ConnectionBudget> budget,
      Mailbox mailbox,
      StopSignal stopSignal,
      NoProgressLog noProgress) {
    this.context = context;
    this.clock = context.clock();
    this.budget = budget;
    this.permits = context.server().permits();
    this.mailbox = mailbox;
    this.stopSignal = stopSignal;
    this.noProgress = noProgress;
  }

  @Override
  public int permits() {
    return budget.get().webSockets();
  }

  @Override
  public String table() {
    return table;
  }

  @Override
  public void wake() {
    mailbox.wake();
  }

  boolean isScarce() {
    return budget != null && budget.get().isScarce();
  }

  /**
   * Waits until the loop has a frame that may go, and a permit. A new loop takes a free permit at
   * once, because its frames are about to come, and their size depends on the server.
   *
   * @param hasFailed whether the loop's last attempt to connect has failed
   * @return whether that outage goes on; false once another loop has connected
   * @throws InterruptedException when stopping
   */
  boolean take(boolean hasFailed) throws InterruptedException {
    boolean failing = hasFailed && (!isAhead || context.hasRows());
    boolean early = budget == null || (first && !isScarce() && permits.takeIfFree(this));
    first = false;
    if (!early && !failing) {
      context.progress().waitsForPermit(true);
      BooleanSupplier canSend = () -> context.hasRows() && !context.awaitsOrder();
      while (!canSend.getAsBoolean()) {
        await(canSend);
      }
    }
    boolean outage = early ? failing : awaitPermit(failing);
    context.progress().waitsForPermit(false);
    began = clock.nanoTime();
    length = 0;
    connected = false;
    return outage;
  }

  /** Lets the loop try once to connect again without frames. A failure is then no outage. */
  void takeNextEarly() {
    first = true;
    isAhead = true;
  }

  private boolean awaitPermit(boolean failing) throws InterruptedException {
    noteTable();
    long connections = permits.connections();
    long counted = clock.nanoTime();
    while (!permits.request(this)) {
      await(() -> permits.request(this));
      long millis = NANOSECONDS.toMillis(clock.nanoTime() - counted);
      counted += MILLISECONDS.toNanos(millis);
      if (failing && permits.connections() == connections) {
        noProgress.check(clock.nanoTime());
      } else {
        failing = false;
        context.progress().waitsForPermit(true);
        noProgress.excuse(MILLISECONDS.toNanos(millis));
        count(millis);
      }
    }
    return failing;
  }

  private void await(BooleanSupplier done) throws InterruptedException {
    mailbox.await(POLL_NANOS, () -> stopSignal.stopping() || done.getAsBoolean());
    if (stopSignal.stopping()) {
      throw new InterruptedException("stopping");
    }
  }

  private void noteTable() {
    if (hasFrames()) {
      table = String.valueOf(context.peek(context.head()).table());
    }
  }

  private boolean hasFrames() {
    return context.ring().publishedFsn() >= context.head();
  }

  private void count(long millis) {
    context.counters().connectionWaitMillis.add(millis);
    if (context.counters().connectionWaitMillis() >= NANOSECONDS.toMillis(LEAST_NANOS)
        && context.engine().warnOnce().isFirst(PermitHolder.class, context.config().endpoints())) {
      WarningLog.warn(
          LOG,
          WarningCode.CONNECTION_LIMIT,
          "Rows wait for a connection to {}: max_connections={} leaves this executor {} for rows."
              + " To wait less, raise the server's {}, and max_connections if you have set it.",
          context.config().endpoints(),
          budget.get().maxConnections(),
          permits(),
          ConnectionLimit.SETTING);
    }
  }

  /** Records that the loop has connected. */
  void connected() {
    connected = true;
    isAhead = false;
    permits.connected();
  }

  /** Records an acknowledgement. A permit is kept until the first, so each use makes progress. */
  void progressed() {
    if (length == 0) {
      length = Math.max(LEAST_NANOS, COST_FACTOR * (clock.nanoTime() - began));
    }
  }

  /**
   * Whether the permit must be given back: another loop needs it, and this one has had its time.
   *
   * @param drained whether all of the ring's frames are acknowledged
   */
  boolean isRecalled(boolean drained) {
    if (budget != null) {
      if (table.isEmpty()) {
        noteTable(); // a new loop connects before it has frames
      }
      boolean used = drained || (length > 0 && clock.nanoTime() - began >= length);
      return (drained && isScarce()) || (used && permits.recall(this));
    }
    return false;
  }

  /** Gives the permit back, if the loop has one. Call it after the connection has closed. */
  void release() {
    boolean wasted = connected && length == 0 && hasFrames();
    if (budget != null
        && permits.release(this, wasted ? clock.nanoTime() - began : 0)
        && isScarce()) {
      context.config().endpoints().forEach(context.sql()::disconnect);
    }
  }
}
