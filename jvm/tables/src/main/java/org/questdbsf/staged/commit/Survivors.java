package org.questdbsf.staged.commit;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.KeyCover;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Numbering;
import org.questdbsf.staged.rows.Slices;
import org.questdbsf.staged.rows.SurvivorOrder;

/**
 * The copy, in the staging table, of the rows that must stay although their partitions are dropped.
 * The server makes the copy between columns of equal types, so no value passes through Spark.
 *
 * <p>In {@link Numbering#COLUMN} the survivors have the attempt {@link Numbering#SURVIVORS}, which
 * no task has, and ascending numbers. So they can be inserted again in the same transaction as the
 * new rows, and rows with equal timestamps keep their order. With keys, that takes a {@link
 * SurvivorOrder}.
 */
final class Survivors {
  /** Dividing a row's number by 2^32 rounds towards zero, so these numbers give the attempt -1. */
  private static final long FIRST_NUMBER = -(2L << Integer.SIZE) + 1;

  private static final long MAX_ROWS = (1L << Integer.SIZE) - 1;

  /** Bounds a transaction to about 512 MiB, at 16 bytes for each value. */
  private static final long TRANSACTION_VALUES = 32L << 20;

  /** The values of about so many rows are compared even if nobody else has written. */
  private static final long SAMPLE_ROWS = 10_000;

  private final StagingSql db;
  private final TableDescription table;
  private final TableDescription staging;
  private final TimeRanges partitions;
  private final RowSet inTarget;

  private final long transactionsBefore;
  private final long rowsInPartitions;
  private final long count;
  private final List<TimeRanges> slices;

  // Set by copy().
  private List<TimeRanges> pieces;
  private SurvivorOrder order;
  private List<List<Object>> orderBefore;

  /** Counts the rows of these partitions that are not among the removed ones. */
  Survivors(CommitContext context, TableDescription staging, RowSet removed, TimeRanges partitions)
      throws SqlFailure, InterruptedException {
    this.db = context.db();
    this.table = context.target().table();
    this.staging = staging;
    this.partitions = partitions;
    this.inTarget = removed.othersIn(partitions, table);
    this.transactionsBefore = db.transactionCount(table.name());
    this.rowsInPartitions = db.counts().count(table, partitions);
    // Not counted by the condition that selects the copy, so that each checks the other.
    this.count = rowsInPartitions - db.counts().count(table, removed.within(partitions));
    long step = TRANSACTION_VALUES / table.columns().size();
    this.slices =
        db.counts()
            .slices(table, inTarget.times(), db.counts().count(table, inTarget.times()), step);
  }

  long count() {
    return count;
  }

  /** Copies the rows, and verifies the copy. */
  void copy() throws SqlFailure, InterruptedException {
    if (count > MAX_ROWS) {
      throw Obstacle.of(
          ErrorCode.LIMIT_EXCEEDED,
          "it would have to copy %s rows that must stay. Split the condition by time"
              .formatted(count));
    }
    // Each piece has numbers of its own, so the pieces can be copied in any order.
    Map<TimeRanges, Long> firstNumbers = new HashMap<>();
    pieces = cutForTwoCores();
    long next = FIRST_NUMBER;
    for (TimeRanges piece : pieces) {
      firstNumbers.put(piece, next);
      next += pieces.size() == 1 ? count : db.counts().count(table, inTarget.within(piece));
    }
    Slices.allMatch(
        pieces,
        piece -> {
          send(inTarget.within(piece), firstNumbers.get(piece));
          return true;
        });
    long copied = db.counts().count(staging, Numbering.survivorsIn(partitions));
    Instant sampleEnd =
        db.counts().timeOfRow(table, inTarget.times().shortened(), SAMPLE_ROWS).orElse(null);
    if (copied != count || !copyEquals(table, TimeRanges.of(null, sampleEnd))) {
      throw db.counts().count(table, partitions) != rowsInPartitions
              || (copied == count && wasWritten())
          ? otherWriter(partitions)
          : Obstacle.of(
              "the copy of the rows that must stay in its partitions %s differs from them (%s of %s rows were copied)"
                  .formatted(partitions, copied, count));
    }
    order = SurvivorOrder.of(db, table, staging, partitions);
    orderBefore = hashOfOrder();
  }

  SurvivorOrder order() {
    return order;
  }

  /** After the insert, whether rows with equal timestamps are known to have kept their order. */
  boolean haveKeptOrder() {
    try {
      return hashOfOrder().equals(orderBefore);
    } catch (SqlFailure | InterruptedException | SfException unknown) {
      StagingSql.keepInterrupt(unknown);
      return false;
    }
  }

  /** Sums a hash of the keys and the position of each row that follows another at its timestamp. */
  private List<List<Object>> hashOfOrder() throws SqlFailure, InterruptedException {
    List<List<Object>> sums = new ArrayList<>();
    if (!order.hasTies()) {
      return sums;
    }
    for (TimeRanges piece : pieces) {
      String query =
          ("SELECT sum(cast(concat('0x', md5(concat(_staged_place - _staged_rank, %s))) AS"
                  + " long256)) FROM (SELECT %s, row_number() OVER () _staged_place, rank() OVER"
                  + " (ORDER BY %s) _staged_rank FROM %s) s WHERE _staged_place >"
                  + " _staged_rank")
              .formatted(
                  Checksums.text(table, table.dedupKeys()),
                  table.dedupKeys().stream()
                      .map(NewRows::columnSql)
                      .collect(Collectors.joining(",")),
                  NewRows.columnSql(table.designated().orElseThrow()),
                  inTarget.within(piece).from(table));
      sums.addAll(db.readAfterReplay(query));
    }
    return sums;
  }

  /** The slices, with each large one cut in half, so that the server copies on two cores. */
  private List<TimeRanges> cutForTwoCores() throws SqlFailure, InterruptedException {
    if (count <= KeyCover.SLICE_ROWS) {
      return slices;
    }
    List<TimeRanges> halves = new ArrayList<>();
    for (TimeRanges slice : slices) {
      long rows = db.counts().count(table, slice);
      halves.addAll(db.counts().slices(table, slice, rows, rows / 2 + 1));
    }
    return halves;
  }

  private void send(RowSet rows, long firstNumber) throws SqlFailure, InterruptedException {
    Set<String> columns = table.columns().keySet();
    String insert =
        ("INSERT ATOMIC INTO %1$s (%2$s,%3$s) SELECT %4$s, s.%3$s - %5$s FROM (SELECT %4$s,"
                + " row_number() OVER () %3$s FROM %6$s) s")
            .formatted(
                identifier(staging.name()),
                columns.stream().map(Sql::identifier).collect(Collectors.joining(",")),
                Numbering.COLUMN,
                columns.stream().map(NewRows::columnSql).collect(Collectors.joining(",")),
                1 - firstNumber,
                rows.from(table));
    try {
      db.runAfterReplay(insert);
    } catch (SqlFailure e) {
      if (!e.mayHaveRun()) {
        throw e;
      }
      db.awaitInsertsFrom(staging.name()); // the count then shows whether it has run
    }
  }

  private boolean copyEquals(TableDescription columns, TimeRanges times)
      throws SqlFailure, InterruptedException {
    RowSet original = inTarget.within(times);
    RowSet copy = Numbering.survivorsIn(original.times());
    return Checksums.of(db, columns, original, PartitionUnit.DAY)
        .sums()
        .equals(Checksums.of(db, columns.named(staging.name()), copy, PartitionUnit.DAY).sums());
  }

  /** A table that got its keys after its rows may have duplicates, which an insert would merge. */
  static void requireUniqueKeys(CommitContext context, RowSet removed, TimeRanges partitions)
      throws SqlFailure, InterruptedException {
    TableDescription table = context.target().table();
    if (table.dedupKeys().isEmpty()) {
      return;
    }
    long repeated =
        KeyCover.countRepeated(context.db(), table, removed.othersIn(partitions, table));
    if (repeated > 0) {
      throw Obstacle.of(
              ("it must rewrite the partitions %s, where %s rows that must stay have the"
                      + " deduplication keys of another such row, so the server would discard them."
                      + " Those rows are older than the keys")
                  .formatted(partitions, repeated))
          .advising(
              "To keep one row for each key, first overwrite these whole partitions with their own"
                  + " rows.");
    }
  }

  /** The rows to insert after the drop: the new rows and these. */
  NewRows addTo(NewRows rows) {
    return rows.plus(
        Numbering.SURVIVORS,
        count,
        partitions,
        slices.stream().skip(1).map(TimeRanges::start).toList());
  }

  private boolean wasWritten() throws SqlFailure, InterruptedException {
    return db.transactionCount(table.name()) != transactionsBefore;
  }

  /**
   * Throws unless the target still has exactly the rows that were copied.
   *
   * @param expected the target with any columns that this write has added
   */
  void requireUnchanged(TableDescription expected) throws SqlFailure, InterruptedException {
    // The definition may have changed before the copy, which then lacks a column.
    boolean wasWritten = wasWritten();
    db.requireApplied(table.name());
    TableDescription now = db.require(table.name());
    if (!now.identity().equals(expected.identity()) || !now.isDefinedAs(expected)) {
      throw Obstacle.conflict(TargetTable.ALTERED).with(Reason.TABLE_ALTERED);
    }
    if (wasWritten
        && (db.counts().count(table, partitions) != rowsInPartitions
            || !copyEquals(expected, TimeRanges.all()))) {
      throw otherWriter(partitions);
    }
  }

  /** Drops the copy. A delayed statement does no harm, because each batch has other times. */
  void discard() throws SqlFailure, InterruptedException {
    if (count > 0) {
      db.runRepeatable(
          statement("ALTER TABLE %s DROP PARTITION WHERE ", staging.name())
              + partitions.sql(table));
    }
  }

  static Obstacle otherWriter(TimeRanges partitions) {
    return Obstacle.conflict(
        ("another writer is writing to its partitions %s. QuestDB removes only whole partitions, so"
                + " this statement must rewrite them, which could lose that writer's rows. Pause"
                + " that writer, or leave those times out of the condition")
            .formatted(partitions));
  }
}
