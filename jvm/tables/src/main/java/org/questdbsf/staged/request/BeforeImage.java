package org.questdbsf.staged.request;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * A hash of each row that a MERGE or an UPDATE is about to read, kept in the table of its mark.
 * Which rows the statement replaces is known only later. Any of them whose hash is then missing has
 * changed, whereas changes of the other rows do not matter.
 *
 * <p>A server copies a row much faster than it hashes one. So many rows are copied instead, and
 * hashed only if another writer has had a transaction.
 */
public record BeforeImage(ReadMark mark, TableDescription table, RowSet rows, boolean isCopy) {
  /** Hashing so many rows takes no longer than creating the columns for their copy. */
  static final long FEW_ROWS = 20_000;

  /** The server hashes these on one core, which takes a few seconds. */
  private static final long MAX_HASHED_ROWS = 1_000_000;

  /** Bounds a copy to about 512 MiB, at 16 bytes for each value. */
  private static final long MAX_COPIED_VALUES = 32L << 20;

  /** Whether a read of so many rows can have an image. */
  static boolean fits(TableDescription table, long count) {
    return count <= MAX_HASHED_ROWS || canCopy(table, count);
  }

  private static boolean canCopy(TableDescription table, long count) {
    return count <= MAX_COPIED_VALUES / table.columns().size();
  }

  /** Plans the image of so many rows, at most. */
  static BeforeImage of(ReadMark mark, TableDescription table, RowSet rows, long count) {
    return new BeforeImage(mark, table, rows, count > FEW_ROWS && canCopy(table, count));
  }

  /** Creates and fills the table. A repeated insert only repeats hashes. */
  void take() throws SqlFailure, InterruptedException {
    StagingSql db = mark.db();
    if (isCopy) {
      mark.create(columns());
    } else {
      mark.create();
    }
    db.requireApplied(table.name());
    String fill =
        "INSERT INTO %s SELECT %s FROM %s"
            .formatted(
                identifier(mark.name()),
                isCopy ? names() : Checksums.shortHash(table),
                rows.from(table));
    db.repeatIfAnswerIsLost(() -> db.runAfterReplay(fill));
  }

  /** A symbol's text has the same hash, and needs no dictionary. */
  private String columns() {
    return table.columns().entrySet().stream()
        .map(one -> identifier(one.getKey()) + " " + one.getValue().replace("SYMBOL", "STRING"))
        .collect(Collectors.joining(","));
  }

  private String names() {
    return table.columns().keySet().stream().map(Sql::identifier).collect(Collectors.joining(","));
  }

  /** Throws if a rewrite has dropped the image. */
  public void requireNotRevoked() throws SqlFailure, InterruptedException {
    mark.requireNotRevoked();
  }

  /** The query for the hashes, which include those of the rows in these times. */
  public String hashes(TimeRanges times) {
    return isCopy
        ? "SELECT %s FROM %s"
            .formatted(Checksums.shortHash(table), RowSet.of(times).from(table.named(mark.name())))
        : "SELECT * FROM " + identifier(mark.name());
  }
}
