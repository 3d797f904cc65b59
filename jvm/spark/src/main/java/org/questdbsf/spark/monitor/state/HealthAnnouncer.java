package org.questdbsf.spark.monitor.state;

import java.util.ArrayList;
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
import org.questdbsf.spark.store.driver.WaitingSlot;
import org.questdbsf.status.SenderState;

/**
 * Sends a health event to the user's handlers, and a line to the log, when the health of one
 * {@linkplain org.questdbsf.spark.monitor.state query} changes. It remembers what it has announced,
 * so that it repeats nothing.
 *
 * <p>The driver and each executor find an outage, and its end, on their own. Each finding gets a
 * line in the log, but an event only if it changes the state of the whole query. So an outage has
 * one event when the first of them finds it, and one when the last has recovered.
 *
 * <p>{@code query.health} has several verdicts: {@code orphanVerdict} covers orphaned {@linkplain
 * org.questdbsf.spark slots}, {@code laneVerdict} adds connections, {@code queryVerdict} adds the
 * query's other troubles, and {@code shownVerdict} adds the outages that only other writes have
 * found. A verdict's {@code health()} is its text.
 */
final class HealthAnnouncer {
  private static final int MAX_WARNED_SLOTS = 16;

  /** A health to announce. {@code from} is the executor that has found it; null for the driver. */
  private record Finding(
      WriteState write, @Nullable ExecutorId from, Verdict.State state, String text) {}

  private final QueryState query;
  private final DriverState driver;

  /** The addresses whose current outage a write of this {@code foreachBatch} has announced. */
  private final Set<List<Endpoint>> announcedOutages = new HashSet<>();

  /** The slots that were orphaned at the last {@link #announceOrphans}, as {@code host:slot}. */
  private Set<String> announcedOrphans = Set.of();

  /** The announced trouble that is not a trouble of the lanes; null if there is none. */
  @Nullable private Verdict.State announcedNonLaneTrouble;

  /** Whether a health event has followed the last {@link #announceNonLaneTrouble}. */
  private boolean otherEventSinceTroubleCheck;

  /** Whether the last health event said "reconnecting". */
  private boolean lastEventWasOutage;

  /** Whether the last health event told of an outage that only other writes had found. */
  private boolean lastEventWasOutageOfOthers;

  /** What the current update has found of connections. It waits for the verdict of that update. */
  private final List<Finding> findings = new ArrayList<>();

  /** Null before the first health event. */
  @Nullable private Finding lastEvent;

  /** Whether a connection has recovered, while the last event still tells of a trouble. */
  private boolean recoveryIsDue;

  HealthAnnouncer(QueryState query, DriverState driver) {
    this.query = query;
    this.driver = driver;
  }

  /** Announces the findings of this update that no worse trouble of the query hides. */
  void announceConnections() {
    Verdict shown = query.health.shownVerdict;
    for (Finding found : findings) {
      if (!shown.needsAttention() || found.state.compareTo(shown.state()) >= 0) {
        emit(found);
      } else if (shown.state() != Verdict.State.FAILED) {
        emit(finding(shown)); // the trouble of the last event may have ended, and left this one
      }
    }
    findings.clear();
    // The last trouble can also end without a finding, as when its executor is removed.
    boolean isWell = !shown.needsAttention() && announcedOutages.isEmpty();
    // A trouble can end before the health is known. Alerts that it has raised wait for "ok".
    boolean isKnownAgain =
        lastEvent != null
            && lastEvent.state == Verdict.State.UNKNOWN
            && shown.state() == Verdict.State.OK;
    if (isKnownAgain || (recoveryIsDue && isWell && !lastEventWasOutageOfOthers)) {
      emit(finding(Verdict.OK));
    }
  }

  /** Announces what the query's newest verdicts have changed. */
  void announceChanges() {
    announceOrphans();
    warnOfStrandedSlots();
    announceNonLaneTrouble();
    announceOutageFoundByOthers();
  }

  private void announceOrphans() {
    Map<String, Long> rowsByOrphanedSlot =
        WaitingSlot.byPlace(query.health.slots, WaitingSlot::isOrphaned);
    boolean hasNewOrphan = !announcedOrphans.containsAll(rowsByOrphanedSlot.keySet());
    if (hasNewOrphan) {
      String text = query.health.orphanVerdict.health();
      announce(
          query.health.orphanVerdict, ": health is " + text + ". All slots: " + rowsByOrphanedSlot);
    } else if (rowsByOrphanedSlot.isEmpty() && !announcedOrphans.isEmpty()) {
      String text = query.health.shownVerdict.health();
      announce(query.health.shownVerdict, ": the orphaned slots are drained; health is " + text);
    }
    announcedOrphans = rowsByOrphanedSlot.keySet();
  }

  /** Warns once of each stranded slot, and again if the slot is stranded anew. */
  private void warnOfStrandedSlots() {
    // Lanes outlive a query, so later writes that share them do not repeat the warning.
    LaneGroup lanes = query.newestWrite.destination.group;
    Set<String> warned = lanes.warnedSlots;
    warned.retainAll(query.health.stranded.stream().map(WaitingSlot::place).toList());
    for (WaitingSlot slot : query.health.stranded) {
      if (warned.size() < MAX_WARNED_SLOTS && warned.add(slot.place())) {
        driver.warn(query.newestWrite.id(), Advice.strandedWarning(slot));
      }
    }
  }

  /**
   * Announces the start or end of a trouble such as a suspended table or dropped rows. Troubles of
   * lanes, and the query's failure, are announced by the code that records them.
   */
  private void announceNonLaneTrouble() {
    Verdict ofQuery = query.health.queryVerdict;
    if (ofQuery.state() == Verdict.State.FAILED) {
      return;
    }
    boolean hasNonLaneTrouble =
        ofQuery.needsAttention() && !ofQuery.equals(query.health.laneVerdict);
    Verdict.State trouble = hasNonLaneTrouble ? ofQuery.state() : null;
    boolean hasChanged = trouble != announcedNonLaneTrouble;
    announcedNonLaneTrouble = trouble;
    // A later event, such as an executor's "ok", would look like the end of a trouble that lasts.
    // So the trouble is announced again.
    boolean hiddenByLaterEvent = trouble != null && otherEventSinceTroubleCheck;
    if (hasChanged || hiddenByLaterEvent) {
      announce(ofQuery);
    }
    otherEventSinceTroubleCheck = false; // this method's own event does not count
  }

  /** Announces an outage that only other writes have found, and the end of that outage. */
  private void announceOutageFoundByOthers() {
    boolean othersFoundOutage = !query.health.shownVerdict.equals(query.health.queryVerdict);
    if (othersFoundOutage && !lastEventWasOutage) {
      announce(query.health.shownVerdict);
      lastEventWasOutageOfOthers = true; // the next event resets this
      return;
    }
    boolean outageIsOver =
        lastEventWasOutageOfOthers && !query.health.shownVerdict.needsAttention();
    if (outageIsOver) {
      announce(query.health.shownVerdict);
    }
  }

  void announce(Verdict verdict) {
    String advice = verdict.advice() == null ? "" : " " + verdict.advice();
    announce(verdict, ": health is " + verdict.health() + advice);
  }

  private void announce(Verdict verdict, String logSuffix) {
    log(logSuffix);
    emit(finding(verdict));
  }

  private Finding finding(Verdict verdict) {
    return new Finding(query.newestWrite, /* from= */ null, verdict.state(), verdict.health());
  }

  /**
   * Records whether a write's address has an outage, and returns whether to announce this health.
   * It returns false only for an outage that a write of the same {@code foreachBatch} has
   * announced.
   */
  boolean recordAndCheckIfNew(WriteState write, Health found) {
    if (query.spec.kind() == WriteSpec.Kind.FOREACH_BATCH
        && found.kind() == SenderState.Kind.RECONNECTING) {
      return announcedOutages.add(write.connectSettings.endpoints());
    }
    outageEnded(write);
    return true;
  }

  /** Records that a write's server has answered, so that "ok" follows once all is well. */
  void serverAnswered(WriteState write) {
    outageEnded(write);
    if (lastEvent != null
        && (lastEvent.state.isOfConnection() || lastEvent.state == Verdict.State.HALTED)) {
      recoveryIsDue = true;
    }
  }

  private void outageEnded(WriteState write) {
    announcedOutages.remove(write.connectSettings.endpoints());
  }

  /**
   * Logs the health of an executor, or of the driver's connection, and leaves the event to {@link
   * #announceConnections}.
   *
   * @param from null for the driver
   * @param logSuffix the log line after the query's id; null to log nothing
   */
  void announceHealth(
      WriteState write, @Nullable ExecutorId from, Health found, @Nullable String logSuffix) {
    log(logSuffix);
    findings.add(new Finding(write, from, Verdict.State.of(found.kind()), found.text()));
    if (found.isOk()) {
      serverAnswered(write);
    } else {
      recoveryIsDue = false;
    }
  }

  private void log(@Nullable String logSuffix) {
    if (logSuffix != null && !query.duplicatesStreamWrite) {
      driver.output.log(query.spec.queryId(), logSuffix);
    }
  }

  private void emit(Finding found) {
    if (query.duplicatesStreamWrite) {
      return; // the stream announces for both
    }
    otherEventSinceTroubleCheck = true;
    lastEventWasOutageOfOthers = false;
    lastEventWasOutage = found.state == Verdict.State.RECONNECTING;
    if (!isChange(found)) {
      return;
    }
    lastEvent = found;
    recoveryIsDue = false;
    driver.emit(
        new SfEvent(
            SfEvent.Kind.HEALTH,
            driver.now.instant(),
            found.write.id(),
            found.from == null ? null : found.from.id(),
            found.from == null ? null : found.from.host(),
            found.text,
            /* error= */ null,
            /* write= */ null));
  }

  /** Only for orphaned slots is another text a change: it names more rows to rescue. */
  private boolean isChange(Finding found) {
    return lastEvent == null
        || found.state.code() != lastEvent.state.code()
        || (found.state == Verdict.State.ORPHANED && !found.text.equals(lastEvent.text));
  }
}
