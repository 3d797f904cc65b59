package org.questdbsf.exact;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;

/**
 * What a write waits for after its commit. A connection gets a durable acknowledgement for the rows
 * that it has committed. This covers the others: those of an INSERT, or of an earlier connection.
 */
public enum Durability {
  NONE,
  /** The server's disk, for which SQL shows the last transaction. */
  LOCAL,
  /** The object store, of which SQL shows nothing. */
  REPLICATED;

  /** Rejects an INSERT that could not be confirmed. */
  void requireForInsert(String table) {
    if (this == REPLICATED) {
      throw new SfException(
          ErrorCode.ATOMIC_UNAVAILABLE,
          "Cannot write to table '%s' exactly once with replicated acknowledgements, because the rows need a staging table. No row was stored. Write fewer rows at once, or give the table deduplication keys. To accept duplicates after a retry, set atomic=off."
              .formatted(table));
    }
  }

  /** Waits until all that a table's WAL has now is on the disk. */
  void await(StagingSql db, String table, HeldRows rows) throws SqlFailure, InterruptedException {
    TableDescription found = this == LOCAL ? db.find(table).orElse(null) : null;
    if (found == null) {
      return;
    }
    long logged = db.transactionCount(found.name());
    Wait wait = Wait.doubling(db.clock(), 10, StagingSql.POLL_MILLIS).atMost(db.timeoutMillis());
    while (true) {
      long durable = db.sumOfFirstColumn(WalMetadata.lastDurableSql(found.name()));
      if (durable < 0 || durable >= logged) { // negative if the rows have survived a restart
        return;
      } else if (wait.isOver()) {
        throw new SfException(
            ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
            "Table '%s' has the rows, but QuestDB has not flushed them to its disk in %s ms. Check that disk, and do not repeat a batch append without txnVersion."
                .formatted(table, db.timeoutMillis()));
      }
      rows.waiting(null);
      wait.pause();
    }
  }
}
