package org.questdbsf.admission;

import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.metadata.TableDescription;

/** What one connection has done with one table. Times are clock nanoseconds. Loop's thread only. */
final class WatchedTable {
  /** What the table's frames rely on. */
  enum Basis {
    /** A description that SQL has given. */
    DESCRIPTION,
    /** Nothing, because SQL refuses a login that may be renewed. */
    NOTHING_YET,
    /** Nothing, because this login can never run SQL. It is not asked again. */
    NOTHING
  }

  final KnownTable table;
  final NewColumns newColumns = new NewColumns();

  /** The requirements that have passed on this connection, and in which run; null at first. */
  TableSpec spec;

  long run;
  Basis basis = Basis.DESCRIPTION;

  /** When the last lookup of its columns began. */
  long lookedUpAt;

  /** When the answer to that lookup came. */
  long answeredAt;

  /** When the table was last known to be unchanged, by a lookup or by an OK. */
  long knownAt;

  /** The last transaction that is known to have changed nothing; negative if there is none. */
  long transaction = -1;

  /** The answer of another process that has shown the table unchanged, or null. */
  TableCheck.Told vouchedBy;

  /**
   * The table to which this connection first wrote; null until one is known. If that table is
   * replaced, QuestDB 10.2 goes on counting from its transactions, so the numbers in this
   * connection's OKs say nothing of any other table.
   */
  TableDescription firstWritten;

  /** Whether this connection has sent it a frame, so that the server holds a writer for it. */
  boolean written;

  /**
   * Its first frame found no table, so the server's writer may belong to one that no lookup saw.
   */
  boolean writerUnknown;

  /** The table may have changed, so look it up before its next frame. */
  boolean outdated;

  /** Why its frames must wait after the last lookup, or null. */
  Obstacle obstacle;

  /** Why it has not passed the last lookup's check, or null. */
  AdmissionDenied denied;

  WatchedTable(KnownTable table, long now) {
    this.table = table;
    this.lookedUpAt = now;
  }

  boolean isUnchecked() {
    return basis != Basis.DESCRIPTION;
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
