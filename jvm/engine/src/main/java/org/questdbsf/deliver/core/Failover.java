package org.questdbsf.deliver.core;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.config.Behavior;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.SenderConfig.InitialConnect;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.Backoff;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.HostTracker;
import org.questdbsf.net.Server;
import org.questdbsf.reject.Category;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Gets the next connection. It tries the hosts in order of their health, pauses only between
 * rounds, and stays within the outage budget.
 */
final class Failover {
  private static final Logger LOG = EscapingLogger.of(Failover.class);
  private static final int SINK_AUTH_ROUNDS = 3;

  private final Context context;
  private final BatchLimitTracker batchLimits;
  private final HostTracker hosts;
  private final Backoff backoff;

  /** Whether a host had answered this process before this machine began. */
  private final boolean hadWorked;

  private HostRound round = new HostRound();
  private int host = -1;
  private Link link; // from Connected until the admission has ended
  private int dials; // in the machine's life
  private int attempts; // in this outage
  private int authRounds;
  private boolean planned; // the last connection ended on purpose, so there is no outage
  private long dialedAt;
  private long dialNanos; // of the last connection
  private long resumeAt;
  private long quietUntil;
  private long lostAt; // when a connection was last lost, or could not be made
  private Event.OutageStart outage;
  private String cause = DeliveryProgress.NOT_CONNECTED_YET;
  private CauseKind causeKind = CauseKind.OTHER;

  Failover(Context context) {
    this.context = context;
    SenderConfig config = context.config;
    Server server = context.parts.server();
    this.batchLimits =
        new BatchLimitTracker(
            config.endpoints().size(), config.catchUpCapGapMinEscalationWindowMillis());
    this.hosts = new HostTracker(config.endpoints(), server);
    this.backoff =
        new Backoff(
            config.reconnectInitialBackoffMillis(),
            config.reconnectMaxBackoffMillis(),
            context.parts.random());
    this.hadWorked = config.endpoints().stream().anyMatch(one -> server.host(one).hasWorked());
    this.resumeAt = this.quietUntil = context.now();
    this.lostAt = context.now() - Duration.ofDays(1).toNanos();
  }

  /** Takes an event of the time between two connections, and returns the next state. */
  State take(Event event) throws TerminalFailure {
    if (event instanceof Event.PermitGranted granted) {
      if (granted.outage() != null) {
        outage = granted.outage();
        attempts = 0;
      }
      round = new HostRound();
      return dialNext();
    } else if (event instanceof Event.ConnectFailed failed) {
      return refused(failed.failure());
    } else if (event instanceof Event.Connected connected) {
      return admit(connected.link());
    } else if (event instanceof Event.Denied denied) {
      return denied(denied.denial());
    } else if (resumeAt - context.now() > 0) {
      context.emit(new Action.Sleep(resumeAt - context.now()));
      return State.BACKING_OFF;
    }
    context.emit(new Action.AwaitPermit(!round.failures().isEmpty()));
    return State.AWAITING_PERMIT;
  }

  /** How long the last connection took to open, which is at least two round trips. */
  long dialNanos() {
    return dialNanos;
  }

  /** Records that frames were acknowledged or dropped. */
  void progressed() {
    batchLimits.forgetAll();
  }

  /** Ranks the host whose connection has ended, and begins the pause that the ending asks for. */
  State lost(Disconnect disconnect) {
    cause = disconnect.getMessage();
    causeKind = disconnect.causeKind;
    switch (disconnect.kind) {
      case TRANSPORT -> hosts.recordMidStreamFailure(host);
      case HOST_REFUSES -> hosts.recordRoleRefusal(host, Kind.ROLE_TOPOLOGY);
      case CAP -> capIsTooSmall();
      case FRAME, PLANNED -> {}
    }
    planned = disconnect.kind == Disconnect.Kind.PLANNED;
    lostAt = planned ? lostAt : context.now();
    attempts = 0;
    round = new HostRound();
    hosts.beginRound(false);
    log("sender '{}': disconnected from {}: {}", context.parts.name(), lastHost(), cause);
    resumeAt = context.now() + MILLISECONDS.toNanos(disconnect.pauseMillis);
    return State.BACKING_OFF;
  }

  private String lastHost() {
    return host < 0 ? null : hosts.endpoint(host).toString();
  }

  private State dialNext() throws TerminalFailure {
    int next = hosts.pickNext();
    if (next < 0) {
      // A sender that waits for this permit must get to try the hosts, or it would show no outage.
      context.emit(new Action.ReleasePermit());
      return endRound();
    }
    if (!planned || attempts > 0) {
      context.progress.reconnecting(outage.at(), cause, causeKind, lastHost(), attempts);
    }
    host = next;
    attempts++;
    dials++;
    if (dials > 1 && !isRoutine()) {
      context.counters.reconnectAttempts.increment();
    }
    dialedAt = context.now();
    context.emit(new Action.Dial(hosts.endpoint(host), round.failures().isEmpty()));
    return State.CONNECTING;
  }

  private State tryAnother(Kind kind, String why, CauseKind kindOfWhy) throws TerminalFailure {
    return tryAnother(
        new ConnectFailure(kind, hosts.endpoint(host), 0, why, null).causedBy(kindOfWhy));
  }

  private State tryAnother(ConnectFailure failure) throws TerminalFailure {
    cause = failure.getMessage();
    causeKind = failure.causeKind();
    lostAt = context.now();
    round.failed(failure);
    return dialNext();
  }

  private State refused(ConnectFailure failure) throws TerminalFailure {
    batchLimits.forget(host);
    Kind kind = failure.kind();
    LOG.debug("sender '{}': {}", context.parts.name(), failure.getMessage());
    if (kind == Kind.ROLE_TOPOLOGY || kind == Kind.ROLE_TRANSIENT) {
      hosts.recordRoleRefusal(host, kind);
    } else {
      hosts.recordTransportError(host);
    }
    if (kind == Kind.AUTH && context.parts.defaults().has(Behavior.HALT_ON_FIRST_AUTH_FAILURE)) {
      throw authFailed(failure.getMessage(), failure);
    }
    if (failure.awaitsRotation() || failure.isOfOwner()) {
      return tryAnother(failure);
    }
    return tryAnother(kind, failure.getMessage(), failure.causeKind());
  }

  private State admit(Link opened) throws TerminalFailure {
    int head = context.ring.frameLength(context.head());
    if (opened.isTooLarge(head)) {
      context.emit(new Action.Abort());
      capIsTooSmall();
      return tryAnother(Kind.ROLE_TOPOLOGY, opened.describeTooLarge(head), CauseKind.OTHER);
    }
    link = opened;
    dialNanos = context.now() - dialedAt;
    context.emit(new Action.Admit(opened.endpoint(), lostAt));
    return State.ADMITTING;
  }

  private void capIsTooSmall() {
    hosts.recordRoleRefusal(host, Kind.ROLE_TOPOLOGY);
    batchLimits.tooSmall(host, context.now());
  }

  private State denied(AdmissionDenied denial) throws TerminalFailure {
    if (denial.terminal()) {
      throw context.admissionDenied(denial, lastHost());
    }
    context.emit(new Action.Abort());
    hosts.recordTransportError(host);
    return tryAnother(Kind.TRANSPORT, denial.getMessage(), denial.causeKind());
  }

  /** Records that the connection has passed its admission check, and returns it. */
  Link admitted() {
    // The first connection of a lane that was opened during an outage counts as a reconnect too.
    boolean again =
        context.progress.connectedOnce() || context.parts.sharesPermits() && dials > 1 && hadWorked;
    authRounds = 0;
    hosts.recordSuccess(host);
    backoff.reset();
    if (again && !isRoutine()) {
      context.counters.reconnectsSucceeded.increment();
    }
    context.progress.connected(lastHost());
    log(
        "sender '{}': connected to {} after {} attempts",
        context.parts.name(),
        lastHost(),
        attempts);
    return link;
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
    if (!isRoutine() && context.now() - quietUntil >= 0) {
      quietUntil = context.now() + SECONDS.toNanos(1);
      LOG.info(format, values);
    } else {
      LOG.debug(format, values);
    }
  }

  private State endRound() throws TerminalFailure {
    failIfHopeless();
    boolean onlyRoles = round.only(Kind.ROLE_TOPOLOGY, Kind.ROLE_TRANSIENT); // includes small caps
    long sleep = onlyRoles ? backoff.roleRefusalSleepMillis() : backoff.nextSleepMillis();
    resumeAt =
        context.now() + Math.min(MILLISECONDS.toNanos(round.pauseMillis(sleep)), remainingBudget());
    context.progress.reconnecting(outage.at(), cause, causeKind, lastHost(), attempts);
    hosts.beginRound(true);
    return State.BACKING_OFF;
  }

  private void failIfHopeless() throws TerminalFailure {
    authRounds = round.only(Kind.AUTH) && !round.awaitsRotation() ? authRounds + 1 : 0;
    if (authRounds >= SINK_AUTH_ROUNDS) {
      throw authFailed(round.describeByHost(), null);
    }
    if (round.only(Kind.DURABLE_NOT_GRANTED)) {
      throw failed(
          ErrorCode.DURABLE_ACK_UNAVAILABLE,
          "no server grants durable acknowledgements (" + round.describeByHost() + ")");
    }
    if (round.only(Kind.WRONG_PORT) && context.parts.defaults().has(Behavior.HALT_ON_WRONG_PORT)) {
      throw failed(ErrorCode.CONNECT_FAILED, round.describe());
    }
    if (batchLimits.allTooSmall(context.now())) {
      throw failed(
          ErrorCode.FRAME_TOO_LARGE,
          ("the next frame has been too large for every server for %s ms (%s); raise"
                  + " http.recv.buffer.size on a server")
              .formatted(
                  context.config.catchUpCapGapMinEscalationWindowMillis(), round.describeByHost()));
    }
    if (!context.progress.connectedOnce()
        && context.config.initialConnect() == InitialConnect.OFF) {
      boolean advised =
          round.only(Kind.MISCONFIGURED)
              && round.failures().stream().allMatch(e -> e.isOfProxy() || e.isOfOwner());
      throw failed(
          ErrorCode.CONNECT_FAILED,
          "no server accepted a connection (%s)%s"
              .formatted(
                  round.describeByHost(),
                  advised ? "" : "; to retry, set initial_connect_retry=on or async"));
    }
  }

  private long remainingBudget() throws TerminalFailure {
    long budget = context.config.reconnectMaxDurationMillis();
    if (context.isOverBudget(outage.nanos())) {
      if (round.only(Kind.AUTH) && context.config.credentials().rotates()) {
        throw authFailed(round.describeByHost(), null);
      }
      throw failed(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          "no server was available for %s ms (reconnect_max_duration_millis), since %s, after %s attempts (%s)"
              .formatted(budget, outage.at(), attempts, round.describeByHost()));
    }
    return budget == 0
        ? Long.MAX_VALUE
        : MILLISECONDS.toNanos(budget) - (context.now() - outage.nanos());
  }

  private TerminalFailure authFailed(String message, Throwable failure) {
    return context.failure(
        ErrorCode.AUTH_FAILED, Category.SECURITY_ERROR, message, lastHost(), failure);
  }

  private TerminalFailure failed(ErrorCode code, String message) {
    Category category =
        code == ErrorCode.FRAME_TOO_LARGE ? Category.LOCAL_FAILURE : Category.OUTAGE;
    return context.failure(code, category, message, lastHost(), null);
  }
}
