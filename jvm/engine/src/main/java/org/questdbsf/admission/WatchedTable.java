package org.questdbsf.admission;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;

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

  /** A column that the table lacks, and a frame that will add it. */
  record Addition(String column, ColumnType type, long fsn) {}

  final KnownTable table;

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

  /** The types that frames have given to the columns that its description lacks, by folded name. */
  final Map<String, ColumnType> newColumns = new HashMap<>();

  /** The additions whose frames are not acknowledged yet. */
  final List<Addition> additions = new ArrayList<>();

  /** When the frame that added each of those columns was acknowledged, until a lookup shows it. */
  final Map<String, Long> addedAt = new HashMap<>();

  /** The next frame disagrees with {@link #newColumns}, and waits until SQL shows them. */
  boolean awaitsNewColumns;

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

  /**
   * Whether a column that this connection has added is gone or has another type. No earlier
   * description had that column, but the server's writer for the connection does.
   *
   * @param since the description has all changes that were logged by this time
   */
  boolean hasLostAddedColumn(TableDescription seen, long since) {
    if (addedAt.isEmpty()) {
      return false;
    }
    Map<String, String> types = new HashMap<>();
    seen.columns().forEach((name, type) -> types.put(Names.fold(name), type));
    boolean lost = false;
    for (String column : List.copyOf(addedAt.keySet())) {
      if (types.containsKey(column) || since - addedAt.get(column) >= 0) {
        addedAt.remove(column);
        ColumnType added = newColumns.remove(column);
        Optional<ColumnType> found =
            Optional.ofNullable(types.get(column)).flatMap(ColumnType::find);
        lost |= added != null && !found.equals(Optional.of(added));
      }
    }
    return lost;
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
