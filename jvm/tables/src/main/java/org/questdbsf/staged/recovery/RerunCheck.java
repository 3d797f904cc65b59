package org.questdbsf.staged.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagingTables;

/** Keeps an atomic append from duplicating the rows of a dead one whose outcome is unknown. */
public final class RerunCheck {
  private final StagingSql db;
  private final KeptClaims kept;
  private final Consumer<Warning> warnings;

  RerunCheck(StagingSql db, KeptClaims kept, Consumer<Warning> warnings) {
    this.db = db;
    this.kept = kept;
    this.warnings = warnings;
  }

  /**
   * Refuses an append that may be the rerun of a dead append, if that one may have been committed
   * and the rows would be doubled. If the rerun is harmless, drops the dead append's tables. Keys
   * merge the rows only if they are the same again, which generated row IDs are not.
   *
   * @param serverTime whether the server assigns the timestamps, which then differ in a rerun
   */
  public void requireNotRepeated(Claim append, TableDescription table, boolean serverTime)
      throws SqlFailure, InterruptedException {
    for (StagingTables other : kept.writes()) {
      Claim claim = kept.of(other);
      if (!mayBeRerunOf(claim, append, serverTime)) {
        continue;
      }
      long present = db.counts().count(table, claim.times());
      boolean mayMerge = !serverTime && !table.dedupKeys().isEmpty();
      if (present == claim.rowCountBefore() || (mayMerge && addsNoCopy(append, claim, table))) {
        kept.dropTables(other);
      } else if (mayMerge && !differsOnlyInRowIds(append, claim, table)) {
        warnings.accept(
            new Warning(
                WarningCode.POSSIBLE_DUPLICATES,
                ("An earlier atomic append of %s rows %s to table '%s' has an unknown outcome. This"
                        + " one has as many rows, with other deduplication keys. If it repeats that"
                        + " append with newly generated keys, the rows are duplicated. The earlier"
                        + " rows are in table '%s'.")
                    .formatted(
                        claim.rows().count(), claim.times(), table.name(), other.staging())));
      } else {
        throw Obstacle.of(
                ErrorCode.OUTCOME_UNKNOWN,
                "an earlier atomic append of %s rows %s to table '%s' has an unknown outcome, and this one may repeat it. The table had %s rows in these times, and has %s now"
                    .formatted(
                        claim.rows().count(),
                        claim.times(),
                        table.name(),
                        claim.rowCountBefore(),
                        present))
            .advising(
                "Compare those rows with table '%s', and drop that table."
                    .formatted(other.staging()));
      }
    }
  }

  private boolean addsNoCopy(Claim append, Claim earlier, TableDescription table)
      throws SqlFailure, InterruptedException {
    return append.rows().equalIn(table.dedupKeys(), earlier.rows(), db, table)
        || !earlier.rows().mayBeStoredIn(db, table, earlier.times());
  }

  private boolean differsOnlyInRowIds(Claim append, Claim earlier, TableDescription table)
      throws SqlFailure, InterruptedException {
    List<String> values = new ArrayList<>(table.columns().keySet());
    return values.removeIf(Names.ROW_ID::equalsIgnoreCase)
        && append.rows().equalIn(values, earlier.rows(), db, table);
  }

  private static boolean mayBeRerunOf(Claim earlier, Claim append, boolean serverTime) {
    boolean hasSameCount = earlier.rows().count() == append.rows().count();
    boolean timesMayMatch = serverTime || earlier.times().equals(append.times());
    return !earlier.removesRows() && hasSameCount && timesMayMatch;
  }
}
