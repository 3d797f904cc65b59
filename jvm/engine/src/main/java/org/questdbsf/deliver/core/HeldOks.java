package org.questdbsf.deliver.core;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TableWatch.Lookup;
import org.questdbsf.admission.TableWatch.LookupResult;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.net.ws.ServerReply.Ok;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Holds back the OKs that do not prove a commit until a lookup has checked their tables.
 *
 * <p>A server before 10.2 acknowledges the rows that it discards when their table was dropped. If
 * others write to a new table of that name, the numbers in the OK may look right. A lookup that
 * begins after the OK has arrived, and finds the same table, proves that nothing was discarded. OKs
 * are cumulative, so one that is held also holds those behind it.
 *
 * <p>An OK <em>falls short</em> if it omits a table that its frames wrote to, or names too low a
 * transaction. It is <em>complete</em> if its numbers account exactly for each commit. A frame is
 * <em>spared</em> if it is known to be stored, although an earlier one must be sent again.
 *
 * <p>While lookups fail, the connection and its OKs are kept. If SQL refuses the login, no lookup
 * may ever succeed, and a new connection would be refused too. The OKs then count as they do on a
 * connection that never had SQL: all but those that fall short.
 *
 * <p>A table that was replaced needs a new connection. If other tables have frames in flight, the
 * session first collects their OKs, so that only the frames of the replaced table are sent again.
 */
final class HeldOks {
  private static final Logger LOG = EscapingLogger.of(AckTracker.class);

  /** How long an OK waits for a lookup that others can share, while more frames are in flight. */
  private static final long LOOKUP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * What follows from a lookup.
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

  /** An OK and when it arrived; see {@link OkAudit#wasComplete} and {@link OkAudit#namedAll}. */
  private record Held(Ok ok, OkAudit.Evidence verdict, boolean complete, boolean named, long at) {
    boolean fallsShort() {
      return verdict.compareTo(OkAudit.Evidence.UNDECIDED) > 0;
    }
  }

  /** How the last lookup has ended. */
  private enum Sql {
    ANSWERS,
    FAILS,
    REFUSES_LOGIN
  }

  private final Context context;
  private final Wire wire;
  private final TableWatch tables;
  private final OkAudit audit;
  private final LookupWait wait;
  private final ArrayDeque<Held> held = new ArrayDeque<>();

  /** For each replaced table, whether the new table of its name has passed its check. */
  private final Map<String, Boolean> replaced = new HashMap<>();

  private Ok questioned; // the newest held OK that falls short, or null
  private boolean leaving; // the connection ends when all its frames are answered
  private Sql sql = Sql.ANSWERS;
  private long retryAt; // no lookup for the held OKs before this, unless it is their last

  HeldOks(Context context, Wire wire, LookupWait wait) {
    this.context = context;
    this.wire = wire;
    this.tables = wire.tables();
    this.audit = wire.audit();
    this.wait = wait;
  }

  /** Holds an OK if it needs a lookup or would overtake a held one. False if it counts at once. */
  boolean holds(Ok ok, OkAudit.Evidence verdict) {
    Held next = new Held(ok, verdict, audit.wasComplete(), audit.namedAll(), context.now());
    if (next.fallsShort()) {
      questioned = ok;
      tables.unproven(audit.unprovenTable());
    } else if (verdict == OkAudit.Evidence.PROVEN && !tables.awaitsRecord()
        || !tables.checksAll()) {
      if (held.isEmpty()) {
        return false;
      }
      if (ok.sequence() <= newestSequence()) {
        return true;
      }
    }
    if (held.isEmpty()) {
      retryAt = context.now();
    }
    held.add(next);
    context.progress.unverifiedThrough(wire.inFlight().fsnOf(ok.sequence()));
    return true;
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  /** The last message that a held OK covers, or -1. */
  long newestSequence() {
    return held.isEmpty() ? -1 : held.getLast().ok.sequence();
  }

  /** Whether nothing may be sent before a lookup, because the connection may be losing rows. */
  boolean isQuestioned() {
    return questioned != null;
  }

  boolean isLeaving() {
    return leaving;
  }

  /** Whether an OK has come for every message, and some are held. */
  boolean coverAllSent() {
    return !held.isEmpty() && newestSequence() == wire.inFlight().lastSequence();
  }

  /** Whether OKs wait because their lookup has failed. */
  boolean areStuck() {
    return sql != Sql.ANSWERS && !held.isEmpty();
  }

  /**
   * Whether each frame of a table must get an OK of its own. Without SQL, only such an OK shows
   * that a server before 10.2 has not discarded rows.
   */
  boolean needSingleOks() {
    return sql == Sql.REFUSES_LOGIN
        && !tables.release().map(ServerRelease::refusesDiscardedRows).orElse(true);
  }

  /** Nanoseconds until the held OKs need a lookup. The last OK of a flush does not wait. */
  long untilLookup() {
    if (held.isEmpty()) {
      return Long.MAX_VALUE;
    }
    if (sql == Sql.ANSWERS && coverAllSent()) {
      return 0;
    }
    long shared = coverAllSent() ? 0 : held.getFirst().at + LOOKUP_NANOS - context.now();
    return Math.max(shared, retryAt - context.now());
  }

  /** The earliest start of a lookup that can decide all held OKs. */
  long lookUpSince() {
    return sql == Sql.ANSWERS ? held.getLast().at : context.now();
  }

  /** Gives the connection up if it is being left, and no OK is outstanding or held. */
  Decision leaveIfAnswered() {
    return leaving && held.isEmpty() && wire.isAnswered() ? leave(false) : Decision.NONE;
  }

  /** Takes the OKs that show without a lookup that their rows are stored. */
  List<Ok> takeComplete() {
    return leaving ? List.of() : takeWhile(Held::complete);
  }

  /**
   * Takes the OKs that name each of their commits, for slots that wait for each other. A lookup for
   * each batch would halve their speed, and no server names a commit that it discards. A replaced
   * table is still noticed by the lookup that is made every second.
   */
  List<Ok> takeNamed() {
    return leaving || isQuestioned() ? List.of() : takeWhile(Held::named);
  }

  private List<Ok> takeWhile(Predicate<Held> counts) {
    List<Ok> accepted = new ArrayList<>();
    while (!held.isEmpty() && counts.test(held.getFirst())) {
      accepted.add(held.removeFirst().ok);
    }
    return accepted;
  }

  /**
   * Takes what a lookup has found.
   *
   * @param heldThrough the newest OK that was held when the lookup was requested
   * @param last whether neither an OK nor a lookup will follow
   */
  Decision decide(Lookup lookup, long heldThrough, boolean last) {
    Obstacle failure = lookup.failure();
    sql =
        failure != null && failure.kind() == Obstacle.Kind.LOGIN
            ? Sql.REFUSES_LOGIN
            : failure != null || lookup.result() == LookupResult.UNKNOWN ? Sql.FAILS : Sql.ANSWERS;
    leaving |= lookup.result() == LookupResult.REPLACED;
    lookup.replaced().forEach(table -> replaced.merge(table, lookup.passed(), Boolean::logicalAnd));
    // The OKs that this lookup decides. With a refused login, no later one could do better.
    Predicate<Held> covered =
        one ->
            sql == Sql.REFUSES_LOGIN
                || sql == Sql.ANSWERS
                    && one.ok.sequence() <= heldThrough
                    && lookup.began() - one.at >= 0;
    boolean decidesAll = sql != Sql.FAILS && held.stream().allMatch(covered);
    if (leaving || decidesAll && isUnexplained()) {
      // The connection must go. It stays only while that can spare the frames of other tables.
      boolean ready = wire.isAnswered() && (decidesAll || held.isEmpty());
      if (last || ready || !tables.hasOthersThan(spoiled()) || audit.isInGroup()) {
        return leave(decidesAll);
      }
      leaving = true;
    }
    List<Ok> accepted = List.of();
    if (!leaving) {
      if (sql == Sql.ANSWERS) {
        audit.tablesUnchanged(lookup.began());
      }
      // An OK that falls short casts doubt on those before it, so they are decided together.
      accepted = decidesAll ? acceptAll() : isQuestioned() ? accepted : takeWhile(covered);
    }
    scheduleRetry(failure);
    boolean altered = lookup.result() == LookupResult.ALTERED;
    return new Decision(altered ? LookupResult.ALTERED : LookupResult.SAME, accepted, null, null);
  }

  private void scheduleRetry(Obstacle failure) {
    retryAt = context.now() + LOOKUP_NANOS;
    if (!held.isEmpty() && failure != null) {
      wait.met(failure, wire.link().host());
      retryAt = context.now() + wait.untilRetry();
    }
  }

  /**
   * Whether an OK that falls short stands for lost rows. It is harmless only if it merely omits
   * commits, and a lookup shows that its table was not replaced: the server has then committed
   * early.
   */
  private boolean isUnexplained() {
    return isQuestioned()
        && (sql == Sql.REFUSES_LOGIN
            || held.stream().anyMatch(one -> one.verdict.compareTo(OkAudit.Evidence.DOUBTFUL) > 0)
            || !audit.areDoubtedTablesTheSame());
  }

  private List<Ok> acceptAll() {
    if (isQuestioned()) {
      questioned = null;
      warnOfEarlyCommits();
    }
    audit.clearSuspects();
    return takeWhile(one -> true);
  }

  /** The tables whose held frames may not be stored: those replaced, and those short in an OK. */
  private Set<String> spoiled() {
    Set<String> names = new HashSet<>(replaced.keySet());
    names.addAll(audit.fallenShort());
    return names;
  }

  /**
   * Gives the connection up, and says which frames must be sent again. A server from 10.1 on writes
   * to the new table of a name by itself. If its OKs have named each of those commits, and the new
   * table has passed its check, even the frames of the replaced table are spared.
   *
   * @param spares whether a lookup has shown that the other tables hold the rows of all held OKs
   */
  private Decision leave(boolean spares) {
    Set<String> resent = spoiled();
    if (!replaced.containsValue(false)) {
      resent.removeIf(
          table -> replaced.containsKey(table) && audit.movedWithoutLoss().contains(table));
    }
    Spared spared =
        spares && !held.isEmpty() && !spoiled().isEmpty()
            ? new Spared(newestSequence(), resent)
            : null;
    return new Decision(LookupResult.REPLACED, List.of(), questioned, spared);
  }

  private void warnOfEarlyCommits() {
    if (context.parts.warnOnce().isFirst(HeldOks.class, wire.link().endpoint())) {
      WarningLog.warn(
          LOG,
          WarningCode.ACK_INCOMPLETE,
          "Server {} left commits to table '{}' out of an acknowledgement. SQL shows that the table"
              + " is unchanged, so the rows are not sent again. The server's"
              + " qwp.max.uncommitted.rows may be lower than the rows of a frame; smaller frames"
              + " (frame_rows) avoid this check.",
          wire.link().endpoint(),
          StandIns.shown(audit.unprovenTable()));
    }
  }
}
