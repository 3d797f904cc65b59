package org.questdbsf.admission;

import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;

/**
 * Follows the rows that one connection's server has acknowledged until they are visible. Lookups
 * before frames tell that as they go, so this asks only about tables that have fallen idle, and
 * stops when nothing is left. It checks and changes nothing. Loop's thread only.
 */
final class VisibilityWatch {
  private static final long ANSWER_MILLIS = 2000;

  private final KnownTables known;
  private final SuspendedTables suspended;
  private final TableInspection inspection;
  private final Endpoint endpoint;
  private boolean hasRows = true; // at first, those of an earlier connection
  private long dueAt;

  VisibilityWatch(TableCheck check, TableInspection inspection, Endpoint endpoint, long now) {
    this.known = check.known();
    this.suspended = check.suspended();
    this.inspection = inspection;
    this.endpoint = endpoint;
    this.dueAt = now;
  }

  void acknowledged(KnownTable table, long transaction, long rows, long now) {
    table.invisible.acknowledged(transaction, rows, now);
    long due = table.invisible.dueAt();
    dueAt = hasRows && dueAt - due < 0 ? dueAt : due;
    hasRows = true;
  }

  /** Takes what a lookup has found of a table. */
  void observe(KnownTable table, TableCache.Lookup found, long now) {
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
      TableDescription facts = seen.table();
      suspended.observe(endpoint, facts.name(), facts.suspended(), found.began(), now);
    }
  }

  long untilDue(long now) {
    if (hasRows && dueAt - now <= 0) { // lookups for frames may have put it off
      OptionalLong next = pending(now).mapToLong(table -> table.invisible.dueAt() - now).min();
      hasRows = next.isPresent();
      dueAt = now + next.orElse(0);
    }
    return hasRows ? dueAt - now : Long.MAX_VALUE;
  }

  /** Prepares a question about all tables with such rows. */
  TableWatch.Request request(long now) {
    List<KnownTable> tables = pending(now).toList();
    List<String> names = tables.stream().map(one -> one.name).toList();
    long since = now - KnownTables.RECENT_NANOS; // lanes that ended a batch together share it
    var need = new TableCache.Need(TableCache.Purpose.IDENTITY, since, known.validFrom(), Set.of());
    return () -> {
      TableCache.Lookup found = inspection.positions(names, need, ANSWER_MILLIS);
      return answeredAt -> {
        for (KnownTable table : tables) {
          if (found == null) {
            table.invisible.looked(answeredAt);
          } else {
            observe(table, found, answeredAt);
          }
        }
        return new TableWatch.Lookup(TableWatch.LookupResult.SAME, since, null);
      };
    };
  }

  private Stream<KnownTable> pending(long now) {
    return known.inUse().stream().filter(table -> table.invisible.arePending(now));
  }
}
