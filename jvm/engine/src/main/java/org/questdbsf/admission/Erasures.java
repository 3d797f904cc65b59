package org.questdbsf.admission;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Finds a row that would replace a stored row with a value in an omitted column. It fetches only
 * the keys near the rows' own timestamps, and keeps none, so the table may have any size. A key
 * that {@link RowKeys} cannot compare counts as equal. Blocking.
 *
 * @param columns the omitted ones, which the table must have
 */
public record Erasures(StoredValues server, List<String> columns) {
  /** The designated timestamp of such a row, in microseconds; empty if the block has none. */
  public OptionalLong in(TableBlock block) throws SqlFailure, InterruptedException {
    if (!hasValuesNear(block)) {
      return OptionalLong.empty();
    }
    for (int from = 0; from < block.rows(); from += QwpLimits.MAX_FRAME_ROWS) {
      int to = Math.min(block.rows(), from + QwpLimits.MAX_FRAME_ROWS);
      OptionalLong found = in(StoredFrame.of(block, from, to));
      if (found.isPresent()) {
        return server.skipsRepeatedKeys() ? OptionalLong.empty() : found;
      }
    }
    return OptionalLong.empty();
  }

  /** Most blocks have no value within their time range, which one query shows. */
  private boolean hasValuesNear(TableBlock block) throws SqlFailure, InterruptedException {
    String range =
        "%1$s >= cast(%2$sL AS timestamp) AND %1$s < cast(%3$sL AS timestamp) AND "
            .formatted(
                Sql.identifier(server.table().designated().orElseThrow()),
                block.oldestMicros(0, block.rows()),
                block.newestMicros(0, block.rows()) + 1);
    return server.anyRow(
        new OmittedColumns(server.table(), columns)
            .valueConditions().stream().map(hasValue -> range + "(" + hasValue + ")").toList());
  }

  private OptionalLong in(StoredFrame frame) throws SqlFailure, InterruptedException {
    RowKeys keys = new RowKeys(server.table(), frame);
    List<Integer> rows = // in the order of time, so that each page is fetched once
        IntStream.range(0, frame.rows())
            .filter(keys::hasTime)
            .boxed()
            .sorted(Comparator.comparingLong(keys::micros))
            .toList();
    if (rows.isEmpty()) {
      return OptionalLong.empty();
    }
    long last = keys.micros(rows.get(rows.size() - 1));
    for (String hasValue : new OmittedColumns(server.table(), columns).valueConditions("s.")) {
      HeldKeys held = new HeldKeys(hasValue, new TimeSpan(keys.micros(rows.get(0)), last));
      for (int row : rows) {
        if (held.pageEnd(keys.micros(row)) == null) {
          held.skipTo(keys.micros(row));
          held.fetch(server, keys.micros(row));
        }
        if (held.hasMatch(keys, row)) {
          return OptionalLong.of(keys.micros(row));
        }
      }
    }
    return OptionalLong.empty();
  }
}
