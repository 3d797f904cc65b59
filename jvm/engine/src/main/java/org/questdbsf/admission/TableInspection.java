package org.questdbsf.admission;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.admission.KnownTable.Checked;
import org.questdbsf.admission.WatchedTable.Basis;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * The part of a lookup that runs SQL. It fetches the tables from the {@link TableCache}, and has
 * {@link TableCheck} validate each by itself. It works on a copy of what the connection knows and
 * changes none of that, so it can run beside the send loop.
 */
final class TableInspection {
  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /** A lookup that has started late may find a cached answer that is too old for a frame. */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A table, and what was known of it when the lookup was requested.
   *
   * @param last the result of its last check on this host, or null
   * @param isNew whether its requirements have yet to pass on this connection
   * @param hasPassed whether earlier requirements have passed there
   */
  record Subject(
      KnownTable table, TableSpec spec, Checked last, boolean isNew, boolean hasPassed) {}

  /**
   * The result of validating a table.
   *
   * @param checked what its frames are now converted by; null if nothing is known
   * @param byLookup whether this lookup has described it, and not an earlier one
   * @param repaired whether its keys were restored
   * @param denied why it has not passed, in which case the other values mean nothing; or null
   */
  record Assessment(
      Checked checked, Basis basis, boolean byLookup, boolean repaired, AdmissionDenied denied) {}

  /**
   * All that a lookup has found.
   *
   * @param assessments by lower-case name, for the tables that needed one
   * @param ownColumns for each table, the columns of this process that account for the changes in
   *     its log; see {@link AddedColumns}
   * @param release null if the server has not answered
   */
  record Findings(
      TableCache.Lookup tables,
      Map<String, Assessment> assessments,
      Map<String, Map<String, ColumnType>> ownColumns,
      ServerRelease release) {}

  private final TableCheck check;
  private final SqlOverHttp sql;
  private final Endpoint endpoint;
  private final Clock clock;

  TableInspection(TableCheck check, SqlOverHttp sql, Endpoint endpoint) {
    this.check = check;
    this.sql = sql;
    this.endpoint = endpoint;
    this.clock = sql.context().clock();
  }

  /**
   * Looks tables up.
   *
   * @param columns whether frames will rely on the result, and not only OKs
   * @param run the sender's run when the lookup was requested
   */
  Findings inspect(List<Subject> subjects, TableCache.Need need, boolean columns, long run)
      throws InterruptedException {
    long asked = clock.nanoTime();
    List<String> names = subjects.stream().map(one -> one.table.name).toList();
    TableCache cache = TableCache.of(sql, endpoint);
    TableCache.Lookup found;
    ServerRelease release = null;
    try {
      found = cache.lookUp(names, need);
      boolean expired =
          need.purpose() == TableCache.Purpose.FRAME && asked - found.began() > MAX_AGE_NANOS;
      if (expired
          || found.tables().values().stream().anyMatch(TableInspection::mixesTwoTables)
          || hasScannedSuccessor(subjects, found, need, asked)) {
        found = cache.lookUp(names, fromNow(need));
      }
      release = names.isEmpty() ? null : cache.release();
    } catch (SqlFailure e) { // a failure of the whole lookup is one of each table
      Map<String, TableState> failed = new HashMap<>();
      names.forEach(name -> failed.put(name, TableState.of(null, e)));
      found = new TableCache.Lookup(failed, Map.of(), clock.nanoTime(), 0, 0);
    }
    Map<String, Assessment> assessments = new HashMap<>();
    Map<String, Map<String, ColumnType>> ownColumns = new HashMap<>();
    for (Subject one : subjects) {
      TableState seen = found.tables().get(one.table.name);
      if (columns
          || Checked.tableOf(one.last) == null
          || one.last.isReplacedBy(seen)
          || seen.failure() != null) {
        Assessment assessment = validate(one, seen, asked, run);
        assessments.put(one.table.name, assessment);
        if (columns && assessment.byLookup && seen.table() != null) {
          TableCache.Log log = found.logs().get(one.table.name);
          ownColumns.put(
              one.table.name,
              AddedColumns.of(sql, endpoint).explaining(sql, endpoint, seen.table(), log));
        }
        boolean created = seen.table() == null && Checked.tableOf(assessment.checked) != null;
        asked = created ? clock.nanoTime() : asked; // others may have created the next meanwhile
      }
    }
    return new Findings(found, assessments, ownColumns, release);
  }

  /**
   * Whether the columns lack the listed designated timestamp, because the table was replaced
   * between the two questions. No row would fit such a description.
   */
  private static boolean mixesTwoTables(TableState state) {
    TableDescription table = state.table();
    return state.failure() == null
        && table != null
        && table.designated().filter(name -> !table.columns().containsKey(name)).isPresent();
  }

  /**
   * Whether a table was replaced between its listing and the scan of its log, which has then missed
   * a pending change of type. This takes a request, so it is asked only if rows need a conversion
   * and could be refused by the former type.
   */
  private boolean hasScannedSuccessor(
      List<Subject> subjects, TableCache.Lookup found, TableCache.Need need, long asked)
      throws SqlFailure, InterruptedException {
    Map<String, String> identities = new HashMap<>();
    for (Subject one : subjects) {
      TableDescription table = found.tables().get(one.table.name).table();
      TableCache.Log log = found.logs().get(one.table.name);
      boolean scannedLater =
          log.changes() != null && log.changes().at() - TableCache.later(asked, found.began()) > 0;
      if (table != null && log.settled() && scannedLater && needsConversion(one.spec, table)) {
        identities.put(one.table.name, table.identity());
      }
    }
    if (identities.isEmpty()) {
      return false;
    }
    var listing =
        new TableCache.Need(
            TableCache.Purpose.IDENTITY,
            clock.nanoTime(),
            need.runBegan(),
            Set.of(),
            Set.of(),
            false,
            need.busy(),
            Set.of());
    return TableCache.of(sql, endpoint)
        .lookUp(List.copyOf(identities.keySet()), listing)
        .tables()
        .values()
        .stream()
        .map(TableState::table)
        .anyMatch(table -> table == null || !identities.containsValue(table.identity()));
  }

  private static boolean needsConversion(TableSpec spec, TableDescription table) {
    return spec.columns().stream()
        .anyMatch(column ->
            table
                .columnType(column.name())
                .flatMap(ColumnType::find)
                .filter(type -> type.type() != column.type())
                .isPresent());
  }

  private TableCache.Need fromNow(TableCache.Need need) {
    long now = clock.nanoTime();
    return new TableCache.Need(
        need.purpose(),
        now,
        now,
        need.suspects(),
        need.backfilled(),
        need.types(),
        need.busy(),
        need.extended());
  }

  /** Asks which transactions of these tables are applied; null if the server does not tell. */
  TableCache.Lookup positions(List<String> names, TableCache.Need need, long withinMillis)
      throws InterruptedException {
    try {
      return TableCache.of(sql.within(withinMillis), endpoint).lookUp(names, need);
    } catch (SqlFailure e) {
      LOG.debug("Cannot tell whether rows are visible on {}: {}", endpoint, e.describe());
      return null;
    }
  }

  private Assessment validate(Subject one, TableState seen, long asked, long run)
      throws InterruptedException {
    try {
      try {
        Assessment assessment = check.validate(endpoint, one, seen.orThrow(), asked, run);
        askForUncheckedRows(one, Checked.tableOf(assessment.checked));
        return assessment;
      } catch (SqlFailure e) {
        return withoutSql(one, e);
      }
    } catch (AdmissionDenied denied) {
      return new Assessment(one.last, null, false, false, denied);
    }
  }

  /** A failure is retried, because the table may have changed since its description. */
  private void askForUncheckedRows(Subject one, TableDescription table)
      throws AdmissionDenied, InterruptedException {
    if (one.spec.rules().unchecked() == null || table == null) {
      return;
    }
    try {
      new UncheckedFrames(one.spec, table, one.table.held)
          .learn(new StoredValues(sql, endpoint, table), one.table.oldestMicros);
    } catch (SqlFailure e) {
      throw TableCheck.retry(endpoint, one.spec, e);
    }
  }

  /**
   * Returns if a table's frames may be sent although its lookup has failed. That takes a server
   * that refuses SQL to this login. An expired token does not end an open WebSocket, so a table
   * that has passed goes on by its last description.
   */
  private Assessment withoutSql(Subject one, SqlFailure e) throws AdmissionDenied {
    TableSpec spec = one.spec;
    Checked last = one.last;
    boolean hasTypes =
        spec.uncastZones().isEmpty() || last != null && last.state().recorded() != null;
    if (e.isNoSql() && one.hasPassed && hasTypes && (!one.isNew || !spec.mustBeChecked())) {
      warnOnce(
          "Rows for {} are sent using the last known table schemas, because SQL now fails: {}."
              + " Schema changes are not detected. Renew the credentials; a token in ${file:PATH}"
              + " is read again for each request.",
          e);
      if (last != null) {
        TableState state = last.state().with(last.state().readOnly().asFarAsKnown());
        last = new Checked(state, state, last.run());
      }
      return new Assessment(last, Basis.DESCRIPTION, false, false, null);
    }
    check.requireSql(endpoint, spec, one.isNew, e);
    check.known().put(endpoint, spec, TableState.MISSING);
    warnOnce(
        "Tables are not checked on {} (types, designated timestamp, dedup keys, TTL) because SQL"
            + " failed: {}.",
        e);
    Basis basis = e.isExpiredLogin() ? Basis.NOTHING_YET : Basis.NOTHING;
    return new Assessment(null, basis, false, false, null);
  }

  private void warnOnce(String format, SqlFailure e) {
    if (sql.context().warnOnce().isFirst(TableCheck.class, format + endpoint)) { // across all lanes
      WarningLog.warn(LOG, WarningCode.TABLE_NOT_CHECKED, format, endpoint, e.describeForUser());
    }
  }
}
