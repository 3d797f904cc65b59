package org.questdbsf.admission;

import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.metadata.TableDescription;

/** What one connection has done with one table. Times are clock nanoseconds. Loop's thread only. */
final class WatchedTable {
  final KnownTable table;

  /** The requirements that have passed on this connection, and in which run; null at first. */
  TableSpec spec;

  long run;

  /** When its last lookup began. */
  long lookedUpAt;

  /** When the answer to that lookup came. */
  long answeredAt;

  /** When it was last known to be unchanged, by a lookup or by an OK. */
  long knownAt;

  /** The last transaction that is known to have changed nothing; negative if there is none. */
  long transaction = -1;

  /** The answer of another process that has shown it unchanged, or null. */
  TableCheck.Told vouchedBy;

  /**
   * The table to which this connection first wrote; null until one is known. If that table is
   * replaced, QuestDB 10.2 goes on counting from its transactions, so the numbers in this
   * connection's OKs say nothing of any other table.
   */
  TableDescription firstWritten;

  boolean outdated; // that answer shows it otherwise
  boolean written;
  boolean unchecked; // for lack of SQL
  boolean withoutSql; // which will stay so
  Obstacle obstacle;
  AdmissionDenied denied;

  WatchedTable(KnownTable table, long now) {
    this.table = table;
    this.lookedUpAt = now;
  }

  /** Whether its requirements have yet to pass. Cheap while they are the same object. */
  @SuppressWarnings("ReferenceEquality")
  boolean isNew(long currentRun) {
    TableSpec wanted = table.spec;
    if (spec != wanted && wanted.equals(spec)) {
      spec = wanted;
    }
    return spec != wanted || run != currentRun;
  }
}
