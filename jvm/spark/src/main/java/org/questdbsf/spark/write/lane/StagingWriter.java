package org.questdbsf.spark.write.lane;

import java.util.HashMap;
import java.util.Map;
import org.questdbsf.exact.TemporaryTables;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.FrameCopy;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.report.FrameRows;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.staged.insert.StagedRows;
import org.questdbsf.staged.rows.Numbering;

/**
 * Sends held frames to the staging tables of their write, as the rows of one attempt. Not
 * thread-safe.
 */
public final class StagingWriter {
  private final LaneSettings settings;
  private final String prefix;
  private final long attempt;
  private final Map<String, Long> rowsByTable = new HashMap<>();

  public StagingWriter(LaneSettings settings, String prefix, long attempt) {
    this.settings = settings;
    this.prefix = prefix;
    this.attempt = attempt;
  }

  /** Sends a frame to its staging table through the lane, with a number for each row. */
  public void publish(Lane lane, RowRange rows, StoredFrame frame) throws InterruptedException {
    String table = Names.fold(rows.table());
    String staging = TemporaryTables.stagingName(prefix, table);
    StandIns.addStaging(staging, table);
    lane.tables().declareStaging(rows.table(), staging, settings);
    long before = rowsByTable.merge(table, (long) frame.rows(), Long::sum) - frame.rows();
    var numbers = new FrameCopy.Numbers(Numbering.COLUMN, StagedRows.number(attempt, before));
    Sender sender = lane.sender();
    lane.frameRows().begin(sender.publishedFsn() + 1, rows, sender.ackedFsn());
    try {
      new HeldFrames(sender).publish(frame, staging, numbers);
    } finally {
      lane.frameRows().end(sender.publishedFsn());
    }
  }

  /** The rows so far, by the lower-case names of the user's tables. */
  public Map<String, Long> rowsByTable() {
    return rowsByTable;
  }

  /** Saves a staged frame as a frame of the user's table, because it outlives its staging table. */
  static DeadLetterSink forUser(DeadLetterSink sink, FrameRows frameRows) {
    return (slot, fsn, frame, error) -> {
      String table = frameRows.find(fsn).map(RowRange::table).orElse(null);
      boolean isStaged = table != null && error.table() != null && Names.isOfAppends(error.table());
      return (isStaged ? LaneSettings.ofStaging(sink, table) : sink).store(slot, fsn, frame, error);
    };
  }
}
