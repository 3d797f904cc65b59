package org.questdbsf.staged.request;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.LogWindow;

/**
 * Guards what a MERGE or an UPDATE reads of its own table. Its source may read the table before the
 * times of the matched rows are known, so each read has a {@link LostUpdateCheck} of its own.
 * Usually the only read is that of the rows to match, and a {@link BeforeImage} serves instead.
 */
public final class MergeReads {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables names;
  private final LogWindow.Counts atStart;
  private final List<LostUpdateCheck> checks = new CopyOnWriteArrayList<>();
  private volatile BeforeImage image; // null if the checks decide

  /** Notes the table's counts. Call this before the statement reads anything. */
  public MergeReads(StagingSql db, TargetTable target, StagingTables names)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.target = target;
    this.names = names;
    this.atStart = LogWindow.Counts.of(db, target.table());
  }

  public LogWindow.Counts atStart() {
    return atStart;
  }

  /**
   * See {@link LostUpdateCheck#rememberMerged}.
   *
   * @param isOfMatches whether the query reads these rows only to match them
   */
  public void add(RowSet read, Map<String, Long> cachedReads, boolean isOfMatches)
      throws SqlFailure, InterruptedException {
    if (isOfMatches && checks.isEmpty() && cachedReads.isEmpty() && !read.times().isEmpty()) {
      TableDescription table = target.table();
      long rows =
          atStart.rows() <= BeforeImage.FEW_ROWS ? atStart.rows() : db.counts().count(table, read);
      if (BeforeImage.fits(table, rows)) {
        ReadMark mark = ReadMark.of(db, ReadMark.PREFIX, table, read.times(), names);
        image = BeforeImage.of(mark, table, read, rows);
        image.take();
        return;
      }
    }
    LostUpdateCheck check = new LostUpdateCheck(db, target);
    checks.add(check);
    check.rememberMerged(read, cachedReads, names);
  }

  /** The image, if there is one, and the table has had a transaction since the statement began. */
  public Optional<BeforeImage> imageToCompare() throws SqlFailure, InterruptedException {
    return image == null || db.transactionCount(target.name()) == atStart.maxTransaction()
        ? Optional.empty()
        : Optional.of(image);
  }

  /** Throws unless what the checks cover of these times is known to be unchanged. */
  public void requireUnchanged(TimeRanges times) throws SqlFailure, InterruptedException {
    for (LostUpdateCheck check : checks) {
      check.requireUnchanged(times);
    }
  }

  /** Drops the marks of the reads. */
  public void close() {
    checks.stream().map(LostUpdateCheck::mark).filter(Objects::nonNull).forEach(ReadMark::drop);
    if (image != null) {
      image.mark().drop();
    }
  }
}
