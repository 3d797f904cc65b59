package org.questdbsf.order;

import java.util.List;
import java.util.LongSummaryStatistics;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredTable;

/** Reads the range of designated times from a stored frame. */
final class FrameTimes {
  /** Receives a table's first and last time, in microseconds. */
  @FunctionalInterface
  interface Visitor {
    void range(String table, long oldest, long newest);
  }

  private FrameTimes() {}

  /** Skips rows that get the server's time. Times that another client compressed count as any. */
  static void read(byte[] frame, int length, Visitor visitor) {
    for (StoredTable table : FramePeek.at(frame, 0, length).tables().orElse(List.of())) {
      for (StoredColumn column : table.columns()) {
        if (!column.name().isEmpty() || table.rows() == 0) {
          continue;
        }
        if ((MessageHeader.flags(frame, 0) & MessageHeader.FLAG_GORILLA) != 0) {
          visitor.range(table.name(), Long.MIN_VALUE, Long.MAX_VALUE);
        } else {
          read(table, column, visitor);
        }
      }
    }
  }

  private static void read(StoredTable table, StoredColumn times, Visitor visitor) {
    LongSummaryStatistics range = times.range();
    long unit = times.type() == QwpType.TIMESTAMP_NANOS ? 1000 : 1;
    visitor.range(
        table.name(), Math.floorDiv(range.getMin(), unit), Math.floorDiv(range.getMax(), unit));
  }
}
