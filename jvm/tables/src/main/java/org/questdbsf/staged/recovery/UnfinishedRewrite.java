package org.questdbsf.staged.recovery;

import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.swap.SwapNames;

/**
 * Finds out for a read, a stream or an append whether a table may lack rows that a staged write has
 * yet to restore.
 */
public final class UnfinishedRewrite {
  private UnfinishedRewrite() {}

  /** Makes a write's lookup of the table also ask for temporary tables, in the same statement. */
  public static void watch(SqlOverHttp sql, Endpoint host, String table) {
    TableCache.of(sql, host).watchPrefix(table, SwapNames.prefix(table));
  }

  /**
   * As {@link #warnings}, but sends nothing if a lookup has found no temporary table.
   *
   * @param since how new that lookup must be, in clock nanoseconds
   */
  public static List<Warning> warningsAsOf(
      SqlOverHttp sql, Endpoint host, TableDescription table, long since)
      throws SqlFailure, InterruptedException {
    return TableCache.of(sql, host).mayHavePrefixed(table.name(), since)
        ? warnings(sql, host, table)
        : List.of();
  }

  /** As {@link #warnings}, for any number of tables. Without temporary tables, costs one query. */
  public static List<Warning> warningsOfMany(SqlOverHttp sql, Endpoint host, List<String> tables)
      throws SqlFailure, InterruptedException {
    List<Warning> warnings = new ArrayList<>();
    if (tables.isEmpty()) {
      return warnings;
    }
    String query = "SELECT lower(table_name) FROM tables() WHERE strpos(table_name, %s) > 0";
    List<List<Object>> temporary =
        sql.query(host, query.formatted(Sql.literal(SwapNames.STAGING))).rows();
    for (String name : tables) {
      String prefix = Names.fold(SwapNames.prefix(name));
      if (temporary.stream().anyMatch(row -> ((String) row.get(0)).startsWith(prefix))) {
        for (TableDescription table : TableCache.of(sql, host).describe(name).stream().toList()) {
          warnings.addAll(warnings(sql, host, table));
        }
      }
    }
    return warnings;
  }

  /**
   * Returns a warning for each write, dead or running, that is between dropping partitions and
   * inserting its rows. Changes nothing, and waits for no write. Without temporary tables of staged
   * writes, this costs one query.
   */
  public static List<Warning> warnings(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    List<Warning> warnings = new ArrayList<>();
    for (Begun write : begunWrites(db, table)) {
      if (write.claim.isRewrite()) {
        warnings.add(gapOf(db, table, write).warning());
      } else {
        ofWholePartitions(db, table, write.claim).ifPresent(warnings::add);
      }
    }
    return warnings;
  }

  /**
   * Describes the gap of a dead write, if the table really lacks rows of these times. The write may
   * have died before its drop or after its insert, and a user may have restored the rows.
   */
  static Optional<String> missingIn(StagingSql db, StagingTables deadWrite, TimeRanges times)
      throws SqlFailure, InterruptedException {
    TableDescription table = db.find(deadWrite.target()).orElse(null);
    for (Begun write : table == null ? List.<Begun>of() : begunWrites(db, table)) {
      Claim claim = write.claim;
      if (!claim.rows().staging().equals(deadWrite.staging())
          || !times.overlaps(claim.isRewrite() ? claim.rewritten() : claim.times())) {
        continue;
      }
      if (!claim.isRewrite()) {
        TimeRanges unexpired = claim.times().minus(new Partitions(db, table).expired());
        return times.overlaps(unexpired)
            ? ofWholePartitions(db, table, claim).map(Warning::message)
            : Optional.empty();
      }
      SurvivorRecovery recovery = SurvivorRecovery.of(db, table, claim, null).orElse(null);
      SurvivorRecovery.Verdict verdict = recovery == null ? null : recovery.inspect();
      if (verdict != null && (verdict.canInsert() || verdict.gap() != null)) {
        Gap gap =
            verdict.canInsert() || claim.isSuperseded() ? gapOf(db, table, write) : verdict.gap();
        return Optional.of(gap.warning().message()).filter(text -> gap.times().overlaps(times));
      }
      // A recovery leaves new rows out of a partition that has only late rows. They are missing
      // too.
      if (verdict != null
          && verdict.remainder().rowCountBefore() == SurvivorRecovery.DROPPED
          && verdict.remainder().times().overlaps(times)) {
        return ofWholePartitions(db, table, verdict.remainder()).map(Warning::message);
      }
    }
    return Optional.empty();
  }

  /** Whether another table has a row in a partition of this one that is being rewritten. */
  public static boolean overlaps(
      SqlOverHttp sql, Endpoint host, TableDescription table, String other)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    for (Begun write : begunWrites(db, table)) {
      if (db.counts().count(db.require(other), write.claim.rewritten()) > 0) {
        return true;
      }
    }
    return false;
  }

  /** The warning for an overwrite without survivors, if it seems to have stopped after its drop. */
  static Optional<Warning> ofWholePartitions(StagingSql db, TableDescription table, Claim claim)
      throws SqlFailure, InterruptedException {
    boolean wereLeftOut = claim.rowCountBefore() == SurvivorRecovery.DROPPED;
    try {
      if (!wereLeftOut
          && (db.counts().countVisibleNow(table, claim.times()) == claim.rowCountBefore()
              || !lacksNewRows(db, table, claim))) {
        return Optional.empty();
      }
    } catch (SqlFailure e) {
      if (!e.isStatementError() && !e.isDenied()) {
        throw e;
      }
      return Optional.empty(); // a running write may have dropped its table
    }
    return Optional.of(
        new Warning(
            WarningCode.OVERWRITE_UNFINISHED,
            ("Table '%s' may lack rows %s, because an overwrite has not finished replacing them."
                 + " Its new rows are in table '%s'. If that write has failed, run it again. If it"
                 + " computes its rows from those that it replaces, keep that table until you have"
                 + " copied the missing rows from it.%s")
                .formatted(
                    table.name(),
                    claim.times(),
                    claim.rows().staging(),
                    wereLeftOut ? " This message repeats while that table exists." : "")));
  }

  /** Counts the rows of only the first and the last time, because each read asks. */
  private static boolean lacksNewRows(StagingSql db, TableDescription table, Claim claim)
      throws SqlFailure, InterruptedException {
    TableDescription staging = db.find(claim.rows().staging()).orElse(null);
    if (staging == null || staging.designated().isEmpty()) {
      return false;
    }
    List<TimeRanges> times =
        db
            .counts()
            .spans(
                staging, claim.rows().stagingFromClause(staging, claim.times()), PartitionUnit.DAY)
            .stream()
            .flatMap(span -> Stream.of(span.first(), span.last()))
            .sorted()
            .map(time -> TimeRanges.of(time, time.plus(1, ChronoUnit.MICROS)))
            .toList();
    if (times.isEmpty()) {
      return false;
    }
    List<String> keys =
        table.dedupKeys().stream().filter(key -> staging.columnType(key).isPresent()).toList();
    String count =
        keys.isEmpty() ? "count()" : "count(DISTINCT %s)".formatted(Checksums.hash(staging, keys));
    for (TimeRanges time : List.of(times.get(0), times.get(times.size() - 1))) {
      String staged =
          "SELECT %s FROM %s".formatted(count, claim.rows().stagingFromClause(staging, time));
      if (db.counts().countVisibleNow(table, time)
          < (Long) db.readAfterReplay(staged).get(0).get(0)) {
        return true;
      }
    }
    return false;
  }

  private record Begun(Claim claim, TableDescription staging, boolean isKept) {}

  /** The writes that may have dropped partitions, and have rows to insert. */
  private static List<Begun> begunWrites(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    Set<String> tables =
        StagingTables.listTargetAndTemporaryTables(db.sql(), db.host(), table.name()).keySet();
    List<Begun> begun = new ArrayList<>();
    for (StagingTables write : StagingTables.groupByWrite(table.name(), tables)) {
      boolean isKept = tables.contains(write.keptClaimTable());
      String claimTable = isKept ? write.keptClaimTable() : write.claimIn(tables).orElse(null);
      if (claimTable == null || !tables.contains(write.staging())) {
        continue;
      }
      Claim claim = Claim.load(db, claimTable, write.staging()).orElse(null);
      if (claim != null
          && (claim.isRewrite() || (claim.begun() && claim.rows().count() > 0))
          && claim.identity().equals(table.identity())) {
        db.find(write.staging()).ifPresent(staging -> begun.add(new Begun(claim, staging, isKept)));
      }
    }
    return begun;
  }

  private static Gap gapOf(StagingSql db, TableDescription table, Begun write)
      throws SqlFailure, InterruptedException {
    Claim claim = write.claim;
    StagedColumns columns = StagedColumns.of(db, table, write.staging);
    boolean hasSurvivors = columns.hasSurvivors(db, claim.rewritten().hull());
    Gap.Cause cause =
        write.isKept ? Gap.Cause.kept(hasSurvivors) : Gap.Cause.unfinished(hasSurvivors);
    if (hasSurvivors && wouldMergeSurvivors(db, columns, claim)) {
      cause = Gap.Cause.repeatedKeys(table);
    }
    cause = claim.isSuperseded() ? Gap.Cause.superseded(claim) : cause;
    boolean hasNewRows = hasSurvivors && columns.hasNewRows(db, claim.rewritten());
    return new Gap(columns, claim.rewritten(), cause, hasNewRows ? claim.rows() : null);
  }

  /** Whether the table has got keys since, under which the advised INSERT would lose rows. */
  private static boolean wouldMergeSurvivors(StagingSql db, StagedColumns columns, Claim claim)
      throws SqlFailure, InterruptedException {
    return columns.mayHaveStricterKeys()
        && WalMetadata.changesSinceCreationOf(
                db.sql(), db.host(), columns.target(), columns.staging())
            != 0
        && !new RowComparison(db, columns, claim.rows(), /* unwanted= */ null)
            .keepsSurvivorsApart(claim.rewritten().hull());
  }
}
