package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;
import org.questdbsf.status.SenderState;

/**
 * Judges whether one {@linkplain org.questdbsf.spark.monitor.state query} can reach QuestDB at one
 * moment, from what its executors, the driver and other queries have found.
 */
final class ConnectionRules {
  private final QueryState query;
  private final Moment now;
  private final ServerTroubles troubles;
  private final SlotTable slots;

  ConnectionRules(QueryState query, DriverState driver) {
    this.query = query;
    this.now = driver.now;
    this.troubles = driver.servers;
    this.slots = driver.slots;
  }

  /**
   * The verdict on a destination's connections. A failed attempt of the driver comes first. Next is
   * an outage at the write's start, until an executor reports. Otherwise the worst executor
   * decides.
   */
  Verdict ofConnections(Destination destination) {
    if (!destination.healthOnDriver.isOk()) {
      return Advice.of(
          destination.healthOnDriver,
          " (driver)",
          destination.newestWrite.spec,
          destination.batchHeldSince);
    } else if (!destination.anyExecutorReported && !destination.healthAtStart.isOk()) {
      return Advice.of(
          destination.healthAtStart,
          /* where= */ "",
          destination.newestWrite.spec,
          /* waitsSince= */ null);
    }
    return destination.linkByExecutor.keySet().stream()
        .filter(executor -> !destination.linkByExecutor.get(executor).health().isOk())
        .max(
            Comparator.comparing(
                executor -> destination.linkByExecutor.get(executor).health(),
                Health::compareGravity))
        .map(executor -> ofExecutor(destination, executor))
        .orElse(Verdict.OK);
  }

  private Verdict ofExecutor(Destination destination, ExecutorId executor) {
    Health health = destination.linkByExecutor.get(executor).health();
    // An open lane gives up after the reconnect timeout, so the advice names that time. An adopter
    // tries for ever.
    boolean mayTimeOut =
        health.kind() == SenderState.Kind.RECONNECTING
            && !destination.group.openLanes(executor).isEmpty();
    Instant waitsSince = mayTimeOut ? health.since() : null;
    // "Connection lost" says little. Prefer the cause of a failed attempt, if any query has one.
    if (health.isJustDisconnected()) {
      Health known = knownOfServer(destination);
      if (known.compareGravity(health) > 0) {
        return Advice.of(known, /* where= */ "", destination.newestWrite.spec, waitsSince);
      }
    }
    return Advice.of(
        health, " (executor " + executor.id() + ")", destination.newestWrite.spec, waitsSince);
  }

  /** A server's known trouble, which concerns a stream only while it has rows to send there. */
  Verdict ofServer(Destination destination) {
    Health known = knownOfServer(destination);
    if (known.isOk() || query.stream == null) {
      return Verdict.OK;
    }
    boolean hasWork =
        query.hasUnfinishedBatch()
            || slots.waitingSlots(List.of(destination.group)).stream()
                .anyMatch(WaitingSlot::isUndelivered);
    return hasWork
        ? Advice.of(known, /* where= */ "", destination.newestWrite.spec, /* waitsSince= */ null)
        : Verdict.OK;
  }

  /**
   * What any query has found of a destination's server since this query began. Earlier findings are
   * outdated, because a query checks its server when it begins.
   */
  private Health knownOfServer(Destination destination) {
    return troubles.healthSince(destination.newestWrite.connectSettings, query.began, now);
  }
}
