package org.questdbsf.deliver;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TableWatch.Lookup;
import org.questdbsf.admission.TableWatch.LookupResult;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.admission.TableWatch.Query;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.ServerReply.Ok;
import org.slf4j.Logger;

/**
 * Holds back the OKs that do not prove a commit until an SQL lookup has checked their tables. Also
 * runs the lookups that an admitted connection needs before a frame. Each lookup returns a {@link
 * Decision}, which {@link AckTracker} applies. Loop's thread only.
 *
 * <p>While lookups fail, the connection and its OKs are kept. If the login is refused, or the
 * connection ends first, those OKs count that {@linkplain OkAudit#wasComplete show their rows to be
 * stored}.
 *
 * <p>A table that was replaced needs a new connection. If other tables have frames in flight, the
 * loop first collects their OKs, so that only the frames of that table are sent again.
 */
final class UndecidedOks {
  private static final Logger LOG = EscapingLogger.of(AckTracker.class);

  /** How long undecided OKs wait for the next table lookup while frames are in flight. */
  private static final long LOOKUP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * The outcome of a lookup.
   *
   * @param accepted the OKs that count now, oldest first
   * @param unexplained an OK that fell short and that the lookup does not explain, or null
   * @param spared the frames that need not be sent again on the next connection, or null
   */
  record Decision(LookupResult tables, List<Ok> accepted, Ok unexplained, Spared spared) {
    static final Decision NONE = new Decision(LookupResult.SAME, List.of(), null, null);
  }

  /** The frames up to a message, except those of some tables, named in lower case. */
  record Spared(long sequence, Set<String> except) {}

  /** An OK that waits for a lookup; {@code complete} as in {@link OkAudit#wasComplete}. */
  private record Held(Ok ok, boolean complete) {}

  private final SendLoopContext context;
  private TableWatch watch;
  private final StopSignal stopSignal;
  private final InFlight inFlight;
  private final OkAudit audit;
  private final ArrayDeque<Held> held = new ArrayDeque<>();
  private final LookupWait wait;
  private final Set<String> replaced = new HashSet<>();

  private Endpoint endpoint;
  private Ok questioned; // the newest held OK that fell short, or null
  private boolean moved; // a held OK is of a new table
  private boolean unproven; // no lookup can explain a held OK
  private boolean leaving; // the connection ends when all its frames are answered
  private boolean successorsPassed;
  private boolean loginRefused;
  private long newestHeldAt;
  private long lookupAt;
  private boolean lookupFailed;

  UndecidedOks(
      SendLoopContext context,
      StopSignal stopSignal,
      InFlight inFlight,
      OkAudit audit,
      LookupWait wait) {
    this.context = context;
    this.wait = wait;
    this.stopSignal = stopSignal;
    this.inFlight = inFlight;
    this.audit = audit;
  }

  /** Resets the state for a new connection. */
  void begin(AdmittedConnection next) {
    endpoint = next.endpoint();
    watch = next.watch();
    held.clear();
    replaced.clear();
    questioned = null;
    moved = unproven = leaving = loginRefused = lookupFailed = false;
    successorsPassed = true;
  }

  /**
   * Holds an OK if it needs a lookup or would overtake a held one.
   *
   * @return false if it counts at once
   */
  boolean holds(Ok ok, OkAudit.Verdict verdict, long now) {
    if (verdict.compareTo(OkAudit.Verdict.UNDECIDED) > 0) {
      questioned = ok;
      moved |= verdict == OkAudit.Verdict.MOVED;
      unproven |= verdict == OkAudit.Verdict.UNPROVEN;
      watch.unproven(audit.unprovenTable());
    } else if (verdict == OkAudit.Verdict.PROVEN || watch.release().isEmpty()) {
      if (held.isEmpty()) {
        return false;
      }
      if (ok.sequence() <= held.getLast().ok.sequence()) {
        return true;
      }
    }
    if (held.isEmpty()) {
      lookupAt = now + LOOKUP_NANOS;
      lookupFailed = false;
    }
    held.add(new Held(ok, audit.wasComplete()));
    context.progress().unverifiedThrough(inFlight.fsnOf(ok.sequence()));
    newestHeldAt = now;
    return true;
  }

  /** Whether nothing may be sent before a lookup: the connection may be losing rows. */
  boolean awaitsExplanation() {
    return questioned != null || leaving;
  }

  /** Whether an OK has come for every message, and some are held. */
  boolean coverAllSent() {
    return !held.isEmpty() && held.getLast().ok.sequence() == inFlight.lastSequence();
  }

  /** Whether only an OK for a single frame of a table is sure to count. */
  boolean needsSingleOks() {
    return loginRefused && !watch.release().map(ServerRelease::refusesDiscardedRows).orElse(true);
  }

  /**
   * Looks the tables up if a held OK or the frame that is about to be sent needs it. Call it once
   * that frame is seen to be published, because its requirements are registered before.
   */
  Decision beforeFrame(String table) throws InterruptedException {
    long now = context.clock().nanoTime();
    OptionalLong since = watch.dueSince(table, isQuiet(), now);
    if (isLookupDue(now)) {
      return decide(now, true, false);
    }
    return since.isPresent() ? decide(since.getAsLong(), true, false) : Decision.NONE;
  }

  /**
   * Looks the tables up if that is due although no frame is about to be sent.
   *
   * @param confirmationsPending whether durable acks are awaited, which a dropped table never gets
   */
  Decision betweenFrames(boolean confirmationsPending) throws InterruptedException {
    long now = context.clock().nanoTime();
    if (leaving && held.isEmpty() && audit.isAnswered(inFlight.lastSequence())) {
      return leave(false);
    }
    if (isLookupDue(now)) {
      // Skip reading the columns if the held OKs cover all sent frames. A producer may be waiting
      // for these OKs, and deciding them needs no columns.
      boolean covered = coverAllSent();
      return decide(covered && !lookupFailed ? newestHeldAt : now, !covered, false);
    }
    OptionalLong since =
        confirmationsPending && wait.untilRetry(now) <= 0
            ? watch.dueSince(null, isQuiet(), now)
            : OptionalLong.empty();
    return since.isPresent() ? decide(since.getAsLong(), true, false) : Decision.NONE;
  }

  /** Decides the held OKs before the connection ends, so that their frames are not sent again. */
  Decision beforeDisconnect() throws InterruptedException {
    return held.isEmpty() ? Decision.NONE : decide(context.clock().nanoTime(), false, true);
  }

  /** Takes the held OKs that count without a lookup, if lookups have failed. */
  Decision withoutLookup() {
    List<Ok> accepted = new ArrayList<>();
    while (lookupFailed && !leaving && !held.isEmpty() && held.getFirst().complete) {
      accepted.add(held.removeFirst().ok);
    }
    return new Decision(LookupResult.SAME, accepted, null, null);
  }

  /** Nanoseconds until {@link #betweenFrames} has something to do. */
  long untilLookup(long now) {
    return held.isEmpty() ? Long.MAX_VALUE : Math.max(1, lookupAt - now);
  }

  /** Whether OKs wait because their lookup has failed. */
  boolean areStuck() {
    return lookupFailed && !held.isEmpty();
  }

  private boolean isLookupDue(long now) {
    return !held.isEmpty() && (now - lookupAt >= 0 || !lookupFailed && coverAllSent());
  }

  private boolean isQuiet() {
    return inFlight.okFsn() + 1 >= inFlight.nextFsn();
  }

  /**
   * Makes a lookup. The tables that it finds unchanged hold the rows of every OK that arrived
   * before it began.
   *
   * @param last whether no further OK will come
   */
  private Decision decide(long since, boolean columns, boolean last) throws InterruptedException {
    Query query = new Query(since, columns, audit.suspects());
    Lookup lookup;
    context.progress().looksUp(true);
    try {
      lookup = stopSignal.interruptibly(() -> watch.lookUp(query));
    } finally {
      context.progress().looksUp(false);
    }
    long now = context.clock().nanoTime();
    lookupFailed = lookup.failure() != null || lookup.result() == LookupResult.UNKNOWN;
    loginRefused = lookup.failure() != null && lookup.failure().kind() == Obstacle.Kind.LOGIN;
    leaving |= lookup.result() == LookupResult.REPLACED;
    replaced.addAll(lookup.replaced());
    successorsPassed &= lookup.passed();
    boolean decides = !lookupFailed && (held.isEmpty() || lookup.began() - newestHeldAt >= 0);
    lookupAt = lookupFailed || decides ? now + LOOKUP_NANOS : lookupAt;
    if (leaving || decides && isUnexplained()) {
      boolean hasOthers = watch.hasOthersThan(spoiled());
      boolean ready = audit.isAnswered(inFlight.lastSequence()) && (decides || held.isEmpty());
      if (last || ready || !hasOthers || audit.isInGroup()) {
        return leave(decides);
      }
      leaving = true;
    }
    LookupResult tables =
        lookup.result() == LookupResult.ALTERED ? LookupResult.ALTERED : LookupResult.SAME;
    List<Ok> accepted = List.of();
    if (lookupFailed) {
      accepted = last || loginRefused ? withoutLookup().accepted() : accepted;
      if (!held.isEmpty() && lookup.failure() != null) {
        wait.met(lookup.failure(), now, endpoint.toString());
        lookupAt = now + wait.untilRetry(now);
      }
    } else if (!leaving) {
      audit.tablesUnchanged(lookup.began());
      accepted = decides ? acceptAll() : accepted;
    }
    return new Decision(tables, accepted, null, null);
  }

  private boolean isUnexplained() {
    return questioned != null && (unproven || moved || !audit.areDoubtedTablesTheSame());
  }

  private List<Ok> acceptAll() {
    if (questioned != null) {
      questioned = null;
      warnOfEarlyCommits();
    }
    List<Ok> accepted = held.stream().map(Held::ok).toList();
    held.clear();
    audit.clearSuspects();
    return accepted;
  }

  private Set<String> spoiled() {
    Set<String> tables = new HashSet<>(replaced);
    tables.addAll(audit.fallenShort());
    return tables;
  }

  /**
   * Gives the connection up. If the server has moved on without a loss to a new table, which has
   * passed its check, the frames that it named one by one need not be sent again.
   *
   * @param spares whether a lookup has shown that the other tables hold the rows of all held OKs
   */
  private Decision leave(boolean spares) {
    Set<String> resent = spoiled();
    if (successorsPassed) {
      resent.removeIf(
          table -> replaced.contains(table) && audit.movedWithoutLoss().contains(table));
    }
    Spared spared =
        spares && !held.isEmpty() && !spoiled().isEmpty()
            ? new Spared(held.getLast().ok.sequence(), resent)
            : null;
    return new Decision(LookupResult.REPLACED, List.of(), questioned, spared);
  }

  private void warnOfEarlyCommits() {
    if (context.engine().warnOnce().isFirst(UndecidedOks.class, endpoint)) {
      LOG.warn(
          "Server {} left commits to table '{}' out of an acknowledgement. SQL shows that the table"
              + " is unchanged, so the rows are not sent again. The server's"
              + " qwp.max.uncommitted.rows may be lower than the rows of a frame; smaller frames"
              + " (frame_rows) avoid this check.",
          endpoint,
          audit.unprovenTable());
    }
  }
}
