package org.questdbsf.admission;

import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;

/**
 * Follows the rows that one connection's server has acknowledged until they are visible. Lookups
 * before frames tell that as they go, so this asks only about tables that have fallen idle, and
 * stops when nothing is left. It checks and changes nothing. Loop's thread only.
 */
final class VisibilityWatch {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);
  private static final long ANSWER_MILLIS = 2000;

  private final KnownTables known;
  private final SuspendedTables suspended;
  private final SqlOverHttp sql;
  private final Endpoint endpoint;
  private final Clock clock;
  private boolean hasRows = true; // at first, those of an earlier connection
  private long dueAt;

  VisibilityWatch(TableCheck check, SqlOverHttp sql, Endpoint endpoint) {
    this.known = check.known();
    this.suspended = check.suspended();
    this.sql = sql.within(ANSWER_MILLIS);
    this.endpoint = endpoint;
    this.clock = sql.context().clock();
    this.dueAt = clock.nanoTime();
  }

  void acknowledged(KnownTable table, long transaction, long rows, long now) {
    table.invisible.acknowledged(transaction, rows, now);
    long due = table.invisible.dueAt();
    dueAt = hasRows && dueAt - due < 0 ? dueAt : due;
    hasRows = true;
  }

  /** Takes what a lookup has found of a table. */
  void observe(KnownTable table, TableCache.Lookup found) {
    TableState seen = found.tables().get(table.name);
    if (table.isReplacedBy(endpoint, seen) || seen.equals(TableState.MISSING)) {
      table.invisible.clear();
    } else if (seen.table() == null) {
      table.invisible.looked(found.began());
    } else {
      TableCache.Log log = found.logs().get(table.name);
      table.invisible.seen(log.applied(), log.logged(), found.began());
    }
    if (seen.table() != null) {
      TableDescription now = seen.table();
      suspended.observe(endpoint, now.name(), now.suspended(), found.began(), clock.nanoTime());
    }
  }

  long untilDue(long now) {
    return hasRows ? dueAt - now : Long.MAX_VALUE;
  }

  /** Asks about all tables with such rows, if one of them is due. */
  void look() throws InterruptedException {
    long now = clock.nanoTime();
    List<KnownTable> pending = pending(now).toList();
    if (pending.stream().anyMatch(table -> table.invisible.dueAt() - now <= 0)) {
      long since = now - KnownTables.RECENT_NANOS; // lanes that ended a batch together share it
      var need =
          new TableCache.Need(TableCache.Purpose.IDENTITY, since, known.validFrom(), Set.of());
      try {
        TableCache.Lookup found =
            TableCache.of(sql, endpoint)
                .lookUp(pending.stream().map(one -> one.name).toList(), need);
        pending.forEach(table -> observe(table, found));
      } catch (SqlFailure e) {
        LOG.debug("Cannot tell whether rows are visible on {}: {}", endpoint, e.describe());
        pending.forEach(table -> table.invisible.looked(clock.nanoTime()));
      }
    }
    OptionalLong next = pending(now).mapToLong(table -> table.invisible.dueAt() - now).min();
    hasRows = next.isPresent();
    dueAt = now + next.orElse(0);
  }

  private Stream<KnownTable> pending(long now) {
    return known.inUse().stream().filter(table -> table.invisible.arePending(now));
  }
}
