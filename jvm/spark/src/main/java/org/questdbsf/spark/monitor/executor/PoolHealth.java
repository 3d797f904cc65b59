package org.questdbsf.spark.monitor.executor;

import java.util.ArrayList;
import java.util.List;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.LaneLog;
import org.questdbsf.spark.write.lane.LaneOpener;
import org.questdbsf.spark.write.lane.LanePool;
import org.questdbsf.status.SenderState;

/**
 * Collects the connection states and errors of one pool of {@linkplain org.questdbsf.spark lanes},
 * of which the worst becomes the query's health on this executor. Keeps no state of its own.
 * Thread-safe.
 *
 * <p>A slot is halted if an error has stopped its delivery.
 */
final class PoolHealth {
  private static final long FIRST_ATTEMPT_TIMEOUT_SECONDS = 5;

  private final Clock clock;

  private final LanePool lanes;
  private final LaneOpener opener;

  private final LaneLog log;

  PoolHealth(Clock clock, LanePool lanes, LaneOpener opener, LaneLog log) {
    this.clock = clock;

    this.lanes = lanes;
    this.opener = opener;
    this.log = log;
  }

  /** The states of the lanes that have tried to connect, and of the halted and adopted slots. */
  List<Health> states() {
    List<Lane> reporting = lanes.withLanesLocked(this::lanesForHealth);
    List<Health> states = new ArrayList<>(List.of(log.backlog().halted()));
    opener.waitingForDisk().forEach(state -> states.add(Health.of(state, state.cause())));
    for (Lane lane : reporting) {
      SenderState state = lane.sender().state();
      if (!isJustOpened(state)) {
        String cause = state.cause();
        boolean halts = state.kind() == SenderState.Kind.FAILED && log.isOnDisk();
        states.add(Health.of(state, halts ? Health.halted(lane.slot(), cause) : cause));
      }
    }
    log.backlog().hindered().stream()
        .filter(state -> !isJustOpened(state))
        .forEach(state -> states.add(Health.of(state, state.cause())));
    return states;
  }

  /**
   * Includes failed lanes that are closing: the scan of the disk may not have seen their errors
   * yet.
   */
  private List<Lane> lanesForHealth(List<Lane> open, List<Lane> closing) {
    List<Lane> reporting = new ArrayList<>(open);
    for (Lane lane : closing) {
      if (lane.failed() && log.isOnDisk()) {
        reporting.add(lane);
      }
    }
    return reporting;
  }

  /** A new lane is RECONNECTING while it first connects, which is no sign of an outage. */
  private boolean isJustOpened(SenderState state) {
    return state.kind() == SenderState.Kind.RECONNECTING
        && state.host() == null
        && clock.now().isBefore(state.since().plusSeconds(FIRST_ATTEMPT_TIMEOUT_SECONDS));
  }
}
