package org.questdbsf.admission;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Finds a row that would replace a stored row with a value in an omitted column. It fetches only
 * the keys near the rows' own timestamps, and keeps none, so the table may have any size. A key
 * that {@link RowKeys} cannot compare counts as equal. Blocking.
 *
 * @param columns the omitted ones, which the table must have
 * @param span contains the stored rows to compare with
 */
public record Erasures(StoredValues server, List<String> columns, TimeSpan span) {
  /** The designated timestamp of such a row, in microseconds; empty if the block has none. */
  public OptionalLong in(TableBlock block) throws SqlFailure, InterruptedException {
    MessageEncoder encoder = new MessageEncoder();
    int symbols = block.dictionary().size(); // all count as earlier ones
    for (int from = 0; from < block.rows(); from += QwpLimits.MAX_FRAME_ROWS) {
      int to = Math.min(block.rows(), from + QwpLimits.MAX_FRAME_ROWS);
      encoder.encode(block, from, to, block.dictionary(), symbols, symbols);
      OptionalLong found =
          in(
              StoredFrame.of(encoder.array(), 0, encoder.length(), block.dictionary()::utf8)
                  .orElseThrow());
      if (found.isPresent()) {
        return found;
      }
    }
    return OptionalLong.empty();
  }

  private OptionalLong in(StoredFrame frame) throws SqlFailure, InterruptedException {
    RowKeys keys = new RowKeys(server.table(), frame);
    List<Integer> rows = // in the order of time, so that each page is fetched once
        IntStream.range(0, frame.rows())
            .filter(keys::hasTime)
            .filter(row -> span.overlaps(new TimeSpan(keys.micros(row), keys.micros(row))))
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
