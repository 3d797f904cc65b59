package org.questdbsf.spark.state;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.net.Endpoint;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.status.SenderState;

/** Tells the handlers and the log when the health of one query changes, and repeats nothing. */
final class HealthAnnouncer {
  private static final int MAX_WARNED_SLOTS = 16;

  private final QueryState query;
  private final DriverState driver;

  /** The addresses whose current outage a write of this {@code foreachBatch} has announced. */
  private final Set<List<Endpoint>> announcedOutages = new HashSet<>();

  /** The slots that were orphaned at the last {@link #announceSlots}, as {@code host:slot}. */
  private Set<String> announcedOrphans = Set.of();

  /** The announced trouble that is not a trouble of the lanes; null if there is none. */
  @Nullable private Verdict.State announcedTrouble;

  /** Whether a health event has followed the last {@link #announceVerdict}. */
  private boolean eventFollowedVerdict;

  /** Whether the last health event said "reconnecting". */
  private boolean lastEventWasOutage;

  /** Whether the last health event told of an outage that only other writes had found. */
  private boolean lastEventWasForeignOutage;

  HealthAnnouncer(QueryState query, DriverState driver) {
    this.query = query;
    this.driver = driver;
  }

  /** Announces what the query's newest verdicts have changed. */
  void announceChanges() {
    announceSlots();
    announceVerdict();
    announceServers();
  }

  private void announceSlots() {
    Map<String, Long> orphans = WaitingSlot.byPlace(query.health.slots, WaitingSlot::isOrphaned);
    if (!announcedOrphans.containsAll(orphans.keySet())) {
      String text = query.health.orphans.health();
      announce(query.health.orphans, ": health is " + text + ". All slots: " + orphans);
    } else if (orphans.isEmpty() && !announcedOrphans.isEmpty()) {
      String text = query.health.verdict.health();
      announce(query.health.verdict, ": the orphaned slots are drained; health is " + text);
    }
    announcedOrphans = orphans.keySet();
    Set<String> warned = query.newest.destination.group.warnedSlots;
    warned.retainAll(query.health.stranded.stream().map(WaitingSlot::place).toList());
    for (WaitingSlot slot : query.health.stranded) {
      if (warned.size() < MAX_WARNED_SLOTS && warned.add(slot.place())) {
        driver.warn(query.newest.id(), Advice.strandedWarning(slot));
      }
    }
  }

  /** Makes the last event agree with the verdict. Lanes and failures have their own events. */
  private void announceVerdict() {
    Verdict verdict = query.health.own;
    if (verdict.state() != Verdict.State.FAILED) {
      Verdict.State before = announcedTrouble;
      boolean troubleBeyondLanes = verdict.needsAttention() && !verdict.equals(query.health.lanes);
      announcedTrouble = troubleBeyondLanes ? verdict.state() : null;
      boolean hiddenByLaterEvent = announcedTrouble != null && eventFollowedVerdict;
      if (announcedTrouble != before || hiddenByLaterEvent) {
        announce(verdict);
      }
      eventFollowedVerdict = false;
    }
  }

  /** Announces an outage that only other writes have found, and the end of that outage. */
  private void announceServers() {
    boolean othersFoundOutage = !query.health.verdict.equals(query.health.own);
    if (othersFoundOutage && !lastEventWasOutage) {
      announce(query.health.verdict);
      lastEventWasForeignOutage = true;
    } else if (lastEventWasForeignOutage && !query.health.verdict.needsAttention()) {
      announce(query.health.verdict);
    }
  }

  void announce(Verdict verdict) {
    String advice = verdict.advice() == null ? "" : " " + verdict.advice();
    announce(verdict, ": health is " + verdict.health() + advice);
  }

  private void announce(Verdict verdict, String logged) {
    emitHealth(query.newest, null, verdict.state(), verdict.health(), logged);
  }

  /**
   * Returns whether to announce a health, and remembers an outage as announced. The writes of a
   * {@code foreachBatch} announce an outage once.
   */
  boolean isNews(WriteState write, Health found) {
    if (query.spec.kind() == WriteSpec.Kind.FOREACH_BATCH
        && found.kind() == SenderState.Kind.RECONNECTING) {
      return announcedOutages.add(write.login.endpoints());
    }
    outageEnded(write);
    return true;
  }

  void outageEnded(WriteState write) {
    announcedOutages.remove(write.login.endpoints());
  }

  /** Announces the health of an executor, or of the driver's connection. */
  void announceLanes(
      WriteState write, @Nullable ExecutorId from, Health found, @Nullable String logged) {
    emitHealth(write, from, Verdict.State.of(found.kind()), found.text(), logged);
  }

  private void emitHealth(
      WriteState write,
      @Nullable ExecutorId from,
      Verdict.State state,
      String text,
      @Nullable String logged) {
    if (query.isTwin) {
      return;
    }
    eventFollowedVerdict = true;
    lastEventWasForeignOutage = false;
    lastEventWasOutage = state == Verdict.State.RECONNECTING;
    if (logged != null) {
      driver.output.log(query.spec.queryId(), logged);
    }
    driver.emit(
        new SfEvent(
            SfEvent.Kind.HEALTH,
            driver.now.instant(),
            write.id(),
            from == null ? null : from.id(),
            from == null ? null : from.host(),
            text,
            null,
            null));
  }
}
