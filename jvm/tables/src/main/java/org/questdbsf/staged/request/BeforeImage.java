package org.questdbsf.staged.request;

import static org.questdbsf.metadata.Sql.identifier;

import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.Checksums;
import org.questdbsf.staged.server.RowSet;
import org.questdbsf.staged.server.StagingSql;

/**
 * A hash of each row that a MERGE or an UPDATE is about to read, kept in the table of its mark.
 * Which rows the statement replaces is known only later. Any of them whose hash is then missing has
 * changed, whereas changes of the other rows do not matter.
 */
public record BeforeImage(ReadMark mark, RowSet rows) {
  /** The server hashes these on one core, which takes about a second. */
  static final long MAX_ROWS = 1_000_000;

  /** Creates and fills the table. A repeated insert only repeats hashes. */
  void take(TableDescription table) throws SqlFailure, InterruptedException {
    StagingSql db = mark.db();
    mark.create();
    db.requireApplied(table.name());
    String fill =
        "INSERT INTO %s SELECT %s FROM %s s WHERE %s"
            .formatted(
                identifier(mark.name()),
                Checksums.shortHash(table),
                identifier(table.name()),
                rows.sql(table));
    db.repeatIfAnswerIsLost(() -> db.runAfterReplay(fill));
  }

  /** The query for the hashes. Throws if a rewrite has dropped them. */
  public String hashes() throws SqlFailure, InterruptedException {
    mark.requireNotRevoked();
    return "SELECT * FROM " + identifier(mark.name());
  }
}
