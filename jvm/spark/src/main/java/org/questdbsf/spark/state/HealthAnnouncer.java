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

/**
 * Sends a health event to the user's handlers, and a line to the log, when the health of one query
 * changes. It remembers what it has announced, so that it repeats nothing.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A lane is a task's buffer of rows on an executor, with the thread that sends them to
 *       QuestDB.
 *   <li>A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 *       acknowledges them. A slot is orphaned once Spark has removed its executor, and stranded if
 *       only an operator can send it.
 *   <li>A verdict is a health state with its cause and advice. {@code query.health} has several:
 *       {@code lanes} covers connections and slots, {@code own} adds the query's other troubles,
 *       and {@code verdict} adds the outages that only other queries have found.
 * </ul>
 */
final class HealthAnnouncer {
  private static final int MAX_WARNED_SLOTS = 16;

  private final QueryState query;
  private final DriverState driver;

  /** The addresses whose current outage a write of this {@code foreachBatch} has announced. */
  private final Set<List<Endpoint>> announcedOutages = new HashSet<>();

  /** The slots that were orphaned at the last {@link #announceOrphans}, as {@code host:slot}. */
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
    announceOrphans();
    warnOfStrandedSlots();
    announceVerdict();
    announceServers();
  }

  private void announceOrphans() {
    Map<String, Long> orphans = WaitingSlot.byPlace(query.health.slots, WaitingSlot::isOrphaned);
    if (!announcedOrphans.containsAll(orphans.keySet())) {
      String text = query.health.orphans.health();
      announce(query.health.orphans, ": health is " + text + ". All slots: " + orphans);
    } else if (orphans.isEmpty() && !announcedOrphans.isEmpty()) {
      String text = query.health.verdict.health();
      announce(query.health.verdict, ": the orphaned slots are drained; health is " + text);
    }
    announcedOrphans = orphans.keySet();
  }

  /** Warns once of each stranded slot, and again if the slot is stranded anew. */
  private void warnOfStrandedSlots() {
    Set<String> warned = query.newest.destination.group.warnedSlots;
    warned.retainAll(query.health.stranded.stream().map(WaitingSlot::place).toList());
    for (WaitingSlot slot : query.health.stranded) {
      if (warned.size() < MAX_WARNED_SLOTS && warned.add(slot.place())) {
        driver.warn(query.newest.id(), Advice.strandedWarning(slot));
      }
    }
  }

  /**
   * Announces the start or end of a trouble such as a suspended table or dropped rows. Troubles of
   * lanes, and the query's failure, are announced by the code that records them.
   */
  private void announceVerdict() {
    Verdict verdict = query.health.own;
    if (verdict.state() != Verdict.State.FAILED) {
      Verdict.State before = announcedTrouble;
      boolean troubleBeyondLanes = verdict.needsAttention() && !verdict.equals(query.health.lanes);
      announcedTrouble = troubleBeyondLanes ? verdict.state() : null;
      // A later event, such as an executor's "ok", would look like the end of a trouble that lasts.
      // So the trouble is announced again.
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
    emitHealth(query.newest, /* from= */ null, verdict.state(), verdict.health(), logged);
  }

  /**
   * Records whether a write's address has an outage, and returns whether to announce this health.
   * It returns false only for an outage that a write of the same {@code foreachBatch} has
   * announced.
   */
  boolean recordHealth(WriteState write, Health found) {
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

  /**
   * Announces the health of an executor, or of the driver's connection.
   *
   * @param from null for the driver
   * @param logged the log line after the query's id; null to log nothing
   */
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
    // A twin is a hidden second record of a stream's write. The stream announces for both.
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
            /* error= */ null,
            /* write= */ null));
  }
}
