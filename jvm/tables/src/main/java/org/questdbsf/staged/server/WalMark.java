package org.questdbsf.staged.server;

import java.util.List;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;

/**
 * The position of a table's WAL, with the server's counters of the transactions so far. The default
 * WAL does not describe a transaction, but two marks show what kind of transactions lie between
 * them. An UPDATE, an ALTER and a DROP PARTITION are transactions <i>without rows</i>.
 *
 * <p>A restart resets the counters. They then fall short of the transactions, and prove nothing.
 *
 * @param applied the last visible transaction; -1 without a WAL
 * @param logged the last transaction in the WAL; -1 without a WAL
 * @param lastWithRows the last transaction that had rows, if {@code withRows} is above 0
 * @param withRows how many transactions had rows
 * @param merged how many rows deduplication has replaced in the applied transactions
 */
public record WalMark(long applied, long logged, long lastWithRows, long withRows, long merged) {
  /** Reads the mark in one quick query. */
  public static WalMark of(StagingSql db, String table) throws SqlFailure, InterruptedException {
    try {
      return read(db, table, "wal_txn, wal_tx_count, wal_dedup_row_count_since_start");
    } catch (SqlFailure e) {
      if (!e.isStatementError()) {
        throw e;
      }
      return read(db, table, "0, 0, 0"); // a release without the counters
    }
  }

  private static WalMark read(StagingSql db, String table, String counters)
      throws SqlFailure, InterruptedException {
    List<List<Object>> rows =
        db.rows(
            "SELECT %s, %s FROM tables() t %s WHERE table_name = %s"
                .formatted(
                    WalMetadata.JOINED_NUMBERS, counters, WalMetadata.JOIN, Sql.literal(table)));
    if (rows.isEmpty()) {
      return new WalMark(-1, -1, 0, 0, 0);
    }
    long[] values =
        rows.get(0).stream().mapToLong(v -> v instanceof Number n ? n.longValue() : 0).toArray();
    return new WalMark(values[0], values[1], values[2], values[3], values[4]);
  }

  /** The last transaction that this mark knows of. The counters are read after the position. */
  public long last() {
    return withRows > 0 ? Math.max(logged, lastWithRows) : logged;
  }

  public boolean isApplied() {
    return applied >= last();
  }

  /** Whether the last transaction in the WAL is known to have rows. */
  boolean endsWithRows() {
    return withRows > 0 && lastWithRows == logged;
  }

  /**
   * Whether each transaction since an earlier mark had rows.
   *
   * @param end the WAL's last transaction at a time after this mark was read
   */
  boolean hadRowsSince(WalMark earlier, long end) {
    return end - earlier.last() == withRows - earlier.withRows;
  }

  /**
   * Whether the transactions since an earlier mark have only added rows, so that a count shows each
   * change. This mark must be applied, and must still have held after it was read.
   */
  boolean onlyAddedSince(WalMark earlier) {
    return logged == earlier.last() || (hadRowsSince(earlier, logged) && merged == earlier.merged);
  }
}
