package org.questdbsf.metadata;

import java.util.List;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;

/** Asks what a table holds, before a write that could invent or erase values. Blocking. */
public record StoredValues(SqlOverHttp sql, Endpoint host, TableDescription table) {
  /** Enough for the commits of a write that has just ended. */
  private static final long CATCH_UP_MILLIS = 5000;

  /** Waits briefly until queries see the table's WAL as it is now. Returns whether they do. */
  public boolean awaitApplied() throws SqlFailure, InterruptedException {
    Wait wait = Wait.doubling(sql.context().clock(), 5, 100).atMost(CATCH_UP_MILLIS);
    WalMetadata.Status now = status();
    if (now == null) {
      return !table.walEnabled();
    }
    WalGoal goal = WalGoal.exactly(now.logged());
    WalState reached =
        WalWait.within(wait)
            .poll(goal.check(now), () -> goal.check(status()), state -> state != WalState.BEHIND);
    return reached == WalState.APPLIED;
  }

  private WalMetadata.Status status() throws SqlFailure, InterruptedException {
    return WalMetadata.status(sql, host, table.name())
        .filter(wal -> wal.applied() != null && wal.logged() != null)
        .orElse(null);
  }

  /** Whether a visible row matches one of these conditions, which are in SQL. */
  public boolean anyRow(List<String> conditions) throws SqlFailure, InterruptedException {
    for (String condition : conditions) {
      String query = "SELECT 1 FROM %s WHERE %s LIMIT 1";
      if (!sql.query(host, query.formatted(Sql.identifier(table.name()), condition))
          .rows()
          .isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** False only if the table is known to be empty, and so is its WAL. */
  public boolean mayHaveRows() throws InterruptedException {
    try {
      return !awaitApplied() || anyRow(List.of("true"));
    } catch (SqlFailure e) {
      return true; // the caller's rejection names a way out
    }
  }

  /** Whether the table is known to keep the first row of each key, so that none is replaced. */
  public boolean skipsRepeatedKeys() throws InterruptedException {
    try {
      return TableCache.of(sql, host).release().maySkipKeys()
          && ServerTables.skipsKeys(ServerTables.definition(sql, host, table.name()));
    } catch (SqlFailure e) {
      return false; // nearly all tables upsert
    }
  }
}
