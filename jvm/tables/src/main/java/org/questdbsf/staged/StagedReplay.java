package org.questdbsf.staged;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.questdbsf.deadletter.ReplayStaging;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.VersionColumn;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.Numbering;

/** Gives {@code questdb-sf dlq replay} a {@link StagedWrite} that compares versions. */
public final class StagedReplay implements ReplayStaging.Factory {
  private static final long TIMEOUT_MILLIS = 60_000;

  @Override
  public ReplayStaging open(
      ConnectSettings servers, String table, String versionColumn, boolean isNumbered)
      throws InterruptedException {
    StagedWrite write = new StagedWrite(servers, table, new Replaced.None(), TIMEOUT_MILLIS);
    try {
      // Rows that have a column of that name are not numbered.
      List<String> columns = isNumbered ? List.of() : List.of(Numbering.COLUMN);
      OpenWrite open = write.prepare().plan(columns, /* timedByServer= */ false).open();
      LongAdder outdated = new LongAdder();
      open.compare(new VersionColumn(versionColumn, outdated::add));
      return new Open(write, open, outdated);
    } catch (InterruptedException | RuntimeException e) {
      write.close();
      throw e;
    }
  }

  private record Open(StagedWrite write, OpenWrite open, LongAdder outdated)
      implements ReplayStaging {
    @Override
    public String table() {
      return write.stagingName();
    }

    @Override
    public String numberColumn() {
      return Numbering.COLUMN;
    }

    @Override
    public long commit(long rows, long dropped) throws InterruptedException {
      open.commit(
          new Committed(List.of(0L), rows, /* bytes= */ 0, dropped, /* hadRetries= */ false));
      return outdated.sum();
    }

    @Override
    public void close() {
      write.close();
    }
  }
}
