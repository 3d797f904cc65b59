package org.questdbsf.verify.trials;

import java.util.List;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalMetadata.Suspension;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOnce;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.OwnTables;
import org.questdbsf.verify.sandbox.Sandbox;

/** How the server tells what became of a user's statement. */
final class StatementTrials {
  private StatementTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "failed-statements",
            "a statement that fails in the WAL is detected, and can be skipped alone",
            "UPDATE with execute or questdb-sf sql, unless you check wal_tables() afterwards",
            StatementTrials::failed));
  }

  private static void failed(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.name(OwnTables.SUSPENDED);
    box.query(
        "CREATE TABLE %s (ts TIMESTAMP, raw VARCHAR) TIMESTAMP(ts) PARTITION BY DAY WAL"
            .formatted(table));
    String insert = "INSERT ATOMIC INTO " + table + " SELECT 1::timestamp, 'n/a'";
    box.query("EXPLAIN " + insert);
    box.query(insert);
    long good = update(box, table, "raw = 'other'");
    Expect.equal("the transaction in the response to an UPDATE", 2L, good);
    box.db().requireApplied(table);
    Expect.equal("table_txn in tables() after an UPDATE", good, lastSucceeded(box, table));

    long bad = update(box, table, "raw = 7");
    Expect.soon(
        "a suspended table after an UPDATE that cannot be applied",
        () -> WalMetadata.suspension(box.sql(), box.host(), table).isPresent());
    Suspension stop = WalMetadata.suspension(box.sql(), box.host(), table).orElseThrow();
    long succeeded = lastSucceeded(box, table);
    box.query("ALTER TABLE %s RESUME WAL FROM TXN %s".formatted(table, bad + 1));
    Expect.that(
        stop.tag().isEmpty() && stop.message().contains("inconvertible"),
        "the reason in errorMessage, and no errorTag",
        stop);
    Expect.equal("table_txn in tables() after a failed UPDATE", good, succeeded);

    box.query(insert);
    box.db().requireApplied(table);
    Expect.rows(
        "the rows after the failed UPDATE was skipped",
        List.of(List.of("n/a"), List.of("n/a")),
        box.query("SELECT raw FROM " + table));
  }

  private static long update(Sandbox box, String table, String condition)
      throws SqlFailure, InterruptedException {
    String update = "UPDATE %s SET raw = 'changed' WHERE %s".formatted(table, condition);
    SqlOnce once =
        new SqlOnce(
            box.sql(), box.host(), box.config().connectSettings(), (int) Sandbox.PATIENCE_MILLIS);
    try {
      return once.run(update).updated();
    } catch (SqlOnce.SentFailure e) {
      if (e.failure() == null) {
        throw new InterruptedException();
      }
      throw e.failure();
    }
  }

  private static long lastSucceeded(Sandbox box, String table)
      throws SqlFailure, InterruptedException {
    return WalMetadata.lastSucceeded(box.sql(), box.host(), table);
  }
}
