package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.config.Behavior;
import org.questdbsf.config.SenderConfig.InitialConnect;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.Backoff;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.HostTracker;
import org.questdbsf.net.PortProbe;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.reject.Category;
import org.questdbsf.runtime.Clock;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Establishes the next connection. Tries hosts in order of health, paces attempts, sleeps only
 * between rounds, and stays within the outage budget. Loop's thread only.
 */
final class Connector {
  private static final Logger LOG = EscapingLogger.of(Connector.class);
  private static final int SINK_AUTH_ROUNDS = 3;
  private static final long BACKOFF_STEP_NANOS = MILLISECONDS.toNanos(250);

  /** A full server leaves a WebSocket waiting, while the loop holds a connection for SQL. */
  private static final long SCARCE_CONNECT_MILLIS = 5000;

  private final SendLoopContext context;
  private final Clock clock;
  private final Mailbox mailbox;
  private final StopSignal stopSignal;
  private final ReconnectPacer pacer;
  private final OutageClock outages;
  private final BatchLimitTracker batchLimits;
  private final NoProgressLog noProgress;
  private final ConnectSettings settings;
  private final HostTracker hosts;
  private final Backoff backoff;
  private final ConnectionTurn turn;
  private final boolean hadWorked; // a host, for this process, before this loop began

  /** The probe's explanation for each host that hung up at the first attempt. */
  private final Map<Endpoint, ConnectFailure> probed = new HashMap<>();

  private int host = -1;
  private int number;
  private int authRounds;
  private int attempts;
  private boolean planned; // the last disconnect was intentional, not an outage
  private long quietUntil;
  private long lostAt; // of the last unplanned disconnect or failed attempt
  private OutageClock.Start outage;
  private String cause = DeliveryProgress.NOT_CONNECTED_YET;
  private String lastHost;

  Connector(
      SendLoopContext context,
      Mailbox mailbox,
      StopSignal stopSignal,
      ReconnectPacer pacer,
      OutageClock outages,
      ConnectionTurn turn,
      NoProgressLog noProgress) {
    this.context = context;
    this.clock = context.clock();
    this.quietUntil = clock.nanoTime();
    this.mailbox = mailbox;
    this.stopSignal = stopSignal;
    this.pacer = pacer;
    this.outages = outages;
    long window = context.config().catchUpCapGapMinEscalationWindowMillis();
    this.batchLimits = new BatchLimitTracker(context.config().endpoints().size(), window);
    this.noProgress = noProgress;
    this.settings = context.config().connectSettings();
    this.hosts = new HostTracker(settings.endpoints(), context.server());
    long initial = context.config().reconnectInitialBackoffMillis();
    long max = context.config().reconnectMaxBackoffMillis();
    this.backoff = new Backoff(initial, max, new SplittableRandom());
    this.turn = turn;
    this.hadWorked =
        settings.endpoints().stream().anyMatch(one -> context.server().host(one).hasWorked());
    this.lostAt = clock.nanoTime() - DAYS.toNanos(1);
  }

  /** Records that frames were acknowledged or dropped. */
  void progressed() {
    pacer.progressed();
    batchLimits.forgetAll();
  }

  /** Records a disconnect and pauses if required. Call it before the next {@link #connect}. */
  void lost(Disconnect disconnect) throws InterruptedException {
    cause = disconnect.getMessage();
    switch (disconnect.kind) {
      case TRANSPORT -> hosts.recordMidStreamFailure(host);
      case HOST_REFUSES -> hosts.recordRoleRefusal(host, Kind.ROLE_TOPOLOGY);
      case CAP -> {
        hosts.recordRoleRefusal(host, Kind.ROLE_TOPOLOGY);
        batchLimits.tooSmall(host, clock.nanoTime());
      }
      case FRAME, PLANNED -> {}
    }
    planned = disconnect.kind == Disconnect.Kind.PLANNED;
    lostAt = planned ? lostAt : clock.nanoTime();
    attempts = 0;
    hosts.beginRound(false);
    log("sender '{}': disconnected from {}: {}", context.name(), lastHost, cause);
    stopSignal.pause(MILLISECONDS.toNanos(disconnect.pauseMillis));
  }

  /**
   * Blocks until a host is connected, passes the admission check, and has a cap that fits the head
   * frame.
   *
   * @throws TerminalFailure when retrying cannot help, or the outage lasted too long
   * @throws InterruptedException when stopping
   */
  AdmittedConnection connect() throws InterruptedException, TerminalFailure {
    for (boolean failing = false; ; failing = true) {
      if (!turn.take(failing)) {
        boolean first = number == 0;
        outage =
            first ? outages.begin(clock) : new OutageClock.Start(clock.nanoTime(), clock.now());
        attempts = 0;
      }
      HostRound round = new HostRound();
      for (int next = hosts.pickNext(); next >= 0; next = hosts.pickNext()) {
        pace(round.failures().isEmpty());
        AdmittedConnection admitted = attempt(next, round);
        if (admitted != null) {
          connected(next, admitted);
          return admitted;
        }
        lostAt = clock.nanoTime();
      }
      turn.release(); // so that every loop finds out about an outage
      endRound(round);
    }
  }

  private void pace(boolean firstOfRound) throws InterruptedException {
    if (!planned || attempts > 0) {
      context.progress().reconnecting(outage.at(), cause, lastHost, attempts);
    }
    noProgress.check(clock.nanoTime());
    long wait = pacer.waitNanos(firstOfRound, clock.nanoTime());
    while (wait > 0) {
      stopSignal.pause(wait);
      wait = pacer.waitNanos(firstOfRound, clock.nanoTime());
    }
    pacer.attempt(firstOfRound, clock.nanoTime());
  }

  private AdmittedConnection attempt(int next, HostRound round)
      throws InterruptedException, TerminalFailure {
    Endpoint endpoint = hosts.endpoint(next);
    lastHost = endpoint.toString();
    outages.tried(clock.nanoTime());
    attempts++;
    number++;
    if (number > 1 && !isRoutine()) {
      context.counters().reconnectAttempts.increment();
    }
    var events = mailbox.eventsOf(number);
    QwpConnection connection;
    long began = clock.nanoTime();
    try {
      connection = stopSignal.interruptibly(() -> open(endpoint, events));
    } catch (ConnectFailure failure) {
      if (failure.kind() == Kind.TRANSPORT) {
        context.server().host(endpoint).failed(began);
      }
      refused(next, explained(failure), round);
      return null;
    }
    AdmittedConnection admitted = null;
    try {
      admitted = admit(next, connection, round);
    } finally {
      if (admitted == null) {
        connection.abort();
      }
    }
    return admitted;
  }

  /**
   * Where the server may be full, SQL comes first and the WebSocket gets little time. Otherwise all
   * executors could hold one connection and wait for a second.
   */
  private QwpConnection open(Endpoint endpoint, ConnectionEvents events)
      throws ConnectFailure, InterruptedException {
    if (!turn.isScarce()) {
      return QwpConnection.open(endpoint, settings, events, context.engine());
    }
    try {
      context.sql().query(endpoint, "SELECT 1");
    } catch (SqlFailure e) {
      if (e.isUnanswered()) {
        throw ConnectFailure.transport(endpoint, e.describe(), e);
      }
    }
    return QwpConnection.open(
        endpoint, settings.within(SCARCE_CONNECT_MILLIS), events, context.engine());
  }

  /** Once a server has answered, the port is right and a hang-up is an outage. */
  private ConnectFailure explained(ConnectFailure failure) throws InterruptedException {
    if (!failure.hungUp() || context.progress().connectedOnce()) {
      return failure;
    }
    ConnectFailure found = probed.get(failure.endpoint());
    if (found == null) {
      found = stopSignal.interruptibly(() -> PortProbe.explain(failure, settings, clock));
      probed.put(failure.endpoint(), found);
    }
    return found.kind() == Kind.WRONG_PORT ? found : failure;
  }

  private void refused(int next, ConnectFailure failure, HostRound round) throws TerminalFailure {
    batchLimits.forget(next);
    cause = failure.getMessage();
    Kind kind = failure.kind();
    round.failed(failure.endpoint(), kind, cause);
    LOG.debug("sender '{}': {}", context.name(), cause);
    if (kind == Kind.ROLE_TOPOLOGY || kind == Kind.ROLE_TRANSIENT) {
      hosts.recordRoleRefusal(next, kind);
    } else {
      hosts.recordTransportError(next);
    }
    if (kind == Kind.AUTH && context.defaults().has(Behavior.HALT_ON_FIRST_AUTH_FAILURE)) {
      throw authFailed(cause, failure);
    }
  }

  private AdmittedConnection admit(int next, QwpConnection connection, HostRound round)
      throws InterruptedException, TerminalFailure {
    context.sizeLimit().seen(connection.endpoint(), connection.maxBatchBytes());

    AdmittedConnection admitted = new AdmittedConnection(connection, number, TableWatch.NONE);
    int head = context.ring().frameLength(context.head());
    if (admitted.tooLarge(head)) {
      cause = tooLarge(head, connection.maxBatchBytes());
      round.failed(connection.endpoint(), Kind.ROLE_TOPOLOGY, cause);
      hosts.recordRoleRefusal(next, Kind.ROLE_TOPOLOGY);
      batchLimits.tooSmall(next, clock.nanoTime());
      return null;
    }
    try {
      TableWatch watch =
          stopSignal.interruptibly(
              () -> context.admission().admit(connection.endpoint(), lostAt, context::notice));
      return new AdmittedConnection(connection, number, watch);
    } catch (AdmissionDenied denied) {
      if (denied.terminal()) {
        throw context.admissionDenied(denied, admitted.host());
      }
      cause = denied.getMessage();
      round.failed(connection.endpoint(), Kind.TRANSPORT, cause);
      hosts.recordTransportError(next);
      return null;
    }
  }

  static String tooLarge(long bytes, int cap) {
    return "the next frame has " + bytes + " bytes, but the server's cap is " + cap;
  }

  private void connected(int next, AdmittedConnection admitted) {
    // A lane that opens during an outage stands in for those that have lost their connection.
    boolean again =
        context.progress().connectedOnce() || turn.isShared() && number > 1 && hadWorked;
    outages.over();
    turn.connected();
    host = next;
    authRounds = 0;
    hosts.recordSuccess(next);
    context.server().host(admitted.endpoint()).answered();
    backoff.reset();
    if (again && !isRoutine()) {
      context.counters().reconnectsSucceeded.increment();
    }
    context.progress().connected(admitted.host());
    log("sender '{}': connected to {} after {} attempts", context.name(), lastHost, attempts);
  }

  /** Whether this reconnect is planned and no attempt has failed yet. */
  private boolean isRoutine() {
    return planned && attempts <= 1;
  }

  /**
   * Logs at most one line a second, so that a flapping server cannot fill the disk. Routine
   * reconnects are not reported.
   */
  private void log(String format, Object... values) {
    long now = clock.nanoTime();
    if (!isRoutine() && now - quietUntil >= 0) {
      quietUntil = now + SECONDS.toNanos(1);
      LOG.info(format, values);
    } else {
      LOG.debug(format, values);
    }
  }

  private void endRound(HostRound round) throws InterruptedException, TerminalFailure {
    long now = clock.nanoTime();
    authRounds = round.only(Kind.AUTH) ? authRounds + 1 : 0;
    if (authRounds >= SINK_AUTH_ROUNDS) {
      throw authFailed(round.describeByHost(), null);
    }
    if (round.only(Kind.DURABLE_NOT_GRANTED)) {
      throw failed(
          ErrorCode.DURABLE_ACK_UNAVAILABLE,
          "no server grants durable acknowledgements (" + round.describeByHost() + ")");
    }
    if (round.only(Kind.WRONG_PORT) && context.defaults().has(Behavior.HALT_ON_WRONG_PORT)) {
      throw failed(ErrorCode.CONNECT_FAILED, round.describe());
    }
    if (batchLimits.allTooSmall(now)) {
      throw failed(
          ErrorCode.FRAME_TOO_LARGE,
          ("the next frame has been too large for every server for %s ms (%s); raise"
                  + " http.recv.buffer.size on a server")
              .formatted(
                  context.config().catchUpCapGapMinEscalationWindowMillis(),
                  round.describeByHost()));
    }
    if (!mayRetry()) {
      boolean advised =
          round.only(Kind.MISCONFIGURED)
              && round.failures().stream().allMatch(ConnectFailure::isOfProxy);
      throw failed(
          ErrorCode.CONNECT_FAILED,
          "no server accepted a connection (%s)%s"
              .formatted(
                  round.describeByHost(),
                  advised ? "" : "; to retry, set initial_connect_retry=on or async"));
    }
    boolean onlyRoles = round.only(Kind.ROLE_TOPOLOGY, Kind.ROLE_TRANSIENT); // includes small caps
    long sleep = onlyRoles ? backoff.roleRefusalSleepMillis() : backoff.nextSleepMillis();
    long pause = Math.min(MILLISECONDS.toNanos(sleep), remainingBudget(now, round));
    context.progress().reconnecting(outage.at(), cause, lastHost, attempts);
    backOff(pause);
    hosts.beginRound(true);
  }

  /** Sleeps in steps, so that a long back-off delays neither the warning nor the doctor's note. */
  private void backOff(long nanos) throws InterruptedException {
    long end = clock.nanoTime() + nanos;
    do {
      stopSignal.pause(Math.min(end - clock.nanoTime(), BACKOFF_STEP_NANOS));
      noProgress.check(clock.nanoTime());
    } while (end - clock.nanoTime() > 0);
  }

  private boolean mayRetry() {
    return context.progress().connectedOnce()
        || context.config().initialConnect() != InitialConnect.OFF;
  }

  private long remainingBudget(long now, HostRound round) throws TerminalFailure {
    long budget = context.config().reconnectMaxDurationMillis();
    if (budget == 0) {
      return Long.MAX_VALUE;
    }
    long left = MILLISECONDS.toNanos(budget) - (now - outage.nanos());
    if (left <= 0) {
      throw failed(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          "no server for %s ms (reconnect_max_duration_millis), since %s, after %s attempts (%s)"
              .formatted(budget, outage.at(), attempts, round.describeByHost()));
    }
    return left;
  }

  private TerminalFailure authFailed(String message, Throwable failure) {
    return context.failure(
        ErrorCode.AUTH_FAILED, Category.SECURITY_ERROR, message, lastHost, failure);
  }

  private TerminalFailure failed(ErrorCode code, String message) {
    Category category =
        code == ErrorCode.FRAME_TOO_LARGE ? Category.LOCAL_FAILURE : Category.OUTAGE;
    return context.failure(code, category, message, lastHost, null);
  }
}
