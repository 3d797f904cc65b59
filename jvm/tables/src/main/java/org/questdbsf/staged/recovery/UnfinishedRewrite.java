package org.questdbsf.staged.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.server.StagingSql;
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
  public static List<String> warningsAsOf(
      SqlOverHttp sql, Endpoint host, TableDescription table, long since)
      throws SqlFailure, InterruptedException {
    return TableCache.of(sql, host).mayHavePrefixed(table.name(), since)
        ? warnings(sql, host, table)
        : List.of();
  }

  /** As {@link #warnings}, for any number of tables. Without temporary tables, costs one query. */
  public static List<String> warningsOfMany(SqlOverHttp sql, Endpoint host, List<String> tables)
      throws SqlFailure, InterruptedException {
    List<String> warnings = new ArrayList<>();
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
   * inserting their {@code Survivors} again. Changes nothing, and waits for no write. Without
   * temporary tables of staged writes, this costs one query.
   */
  public static List<String> warnings(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    return gaps(db, table).stream().map(Gap::warning).toList();
  }

  /** Whether another table has a row in a partition of this one that is being rewritten. */
  public static boolean overlaps(
      SqlOverHttp sql, Endpoint host, TableDescription table, String other)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    for (Gap gap : gaps(db, table)) {
      if (db.count(db.require(other), gap.times()) > 0) {
        return true;
      }
    }
    return false;
  }

  private static List<Gap> gaps(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    Set<String> tables =
        StagingTables.listTargetAndTemporaryTables(db.sql(), db.host(), table.name()).keySet();
    List<Gap> gaps = new ArrayList<>();
    for (StagingTables write : StagingTables.groupByWrite(table.name(), tables)) {
      boolean isKept = tables.contains(write.keptClaimTable());
      String claimTable = isKept ? write.keptClaimTable() : write.claimIn(tables).orElse(null);
      if (claimTable == null || !tables.contains(write.staging())) {
        continue;
      }
      Claim claim = Claim.load(db, claimTable, write.staging()).orElse(null);
      if (claim == null || !claim.isRewrite() || !claim.identity().equals(table.identity())) {
        continue;
      }
      TableDescription staging = db.find(write.staging()).orElse(null);
      if (staging != null) {
        StagedColumns columns = StagedColumns.of(db, table, staging);
        boolean hasSurvivors = columns.hasSurvivors(db, claim.rewritten().hull());
        Gap.Cause cause =
            isKept ? Gap.Cause.kept(hasSurvivors) : Gap.Cause.unfinished(hasSurvivors);
        if (hasSurvivors && wouldMergeSurvivors(db, columns, claim)) {
          cause = Gap.Cause.repeatedKeys(table);
        }
        cause = claim.isSuperseded() ? Gap.Cause.superseded(claim) : cause;
        gaps.add(new Gap(columns, claim.rewritten(), cause));
      }
    }
    return gaps;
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
