package org.questdbsf.staged.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.server.StagingSql;

/** Finds out for a read whether a table may lack rows that a staged write has yet to restore. */
public final class UnfinishedRewrite {
  private UnfinishedRewrite() {}

  /**
   * Returns a warning for each write, dead or running, that is between dropping partitions and
   * inserting their {@code Survivors} again. Changes nothing, and waits for no write. Without
   * temporary tables of staged writes, this costs one query.
   */
  public static List<String> warnings(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    Set<String> tables =
        StagingTables.listTargetAndTemporaryTables(sql, host, table.name()).keySet();
    List<String> warnings = new ArrayList<>();
    for (StagingTables write : StagingTables.groupByWrite(table.name(), tables)) {
      boolean isKept = tables.contains(write.keptClaimTable());
      String claimTable = isKept ? write.keptClaimTable() : write.claimIn(tables).orElse(null);
      if (claimTable == null || !tables.contains(write.staging())) {
        continue;
      }
      Claim.load(db, claimTable, write.staging())
          .filter(claim -> claim.isRewrite() && claim.identity().equals(table.identity()))
          .ifPresent(claim -> warnings.add(warning(write, claim, isKept)));
    }
    return warnings;
  }

  /**
   * Words the warning.
   *
   * @param isKept whether a later write could not restore the rows
   */
  static String warning(StagingTables write, Claim claim, boolean isKept) {
    String cure =
        isKept
            ? "They could not be restored automatically. Compare the tables, copy what is missing,"
                + " and then drop '%s'".formatted(write.staging())
            : "If that write has failed, run it again: the next overwrite or DELETE on the table"
                + " restores them";
    return ("Table '%s' may lack rows %s, because an overwrite or a DELETE has not finished"
            + " rewriting these partitions. The rows are in table '%s'. %s.")
        .formatted(write.target(), claim.rewritten(), write.staging(), cure);
  }
}
