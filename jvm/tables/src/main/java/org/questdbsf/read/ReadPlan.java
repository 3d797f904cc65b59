package org.questdbsf.read;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.questdbsf.read.RowCensus.Piece;

/**
 * Cuts a read into ranges of the designated timestamp. The first range is open below and the last
 * one above, so the ranges hold each row once however the table changes after they were planned.
 *
 * @param cuts the ascending times at which one range ends and the next begins
 */
public record ReadPlan(List<Long> cuts) {
  /** The plan for one task. */
  public static final ReadPlan UNCUT = new ReadPlan(List.of());

  /** A cut moves to the edge of a piece that is at most this part of a range away. */
  private static final int NEAR = 8;

  /**
   * Plans ranges with about the same number of rows each. Rows of one time stay together.
   *
   * @param wanted the table, and the times outside which no row is wanted
   * @param ranges how many to plan
   */
  public static ReadPlan of(RowCensus stored, Select wanted, long ranges) {
    if (ranges <= 1) {
      return UNCUT;
    }
    List<Piece> pieces = stored.pieces(wanted, ranges - 1);
    long rows = pieces.stream().mapToLong(Piece::rows).sum();
    long count = Math.min(rows, ranges);
    Set<Long> cuts = new TreeSet<>();
    List<Map.Entry<Piece, Long>> samples = new ArrayList<>();
    int index = 0;
    long before = 0;
    for (long k = 1; k < count; k++) {
      long position = rows / count * k + rows % count * k / count;
      while (position >= before + pieces.get(index).rows()) {
        before += pieces.get(index++).rows();
      }
      Piece piece = pieces.get(index);
      long offset = position - before;
      long near = rows / count / NEAR;
      if (index > 0 && offset <= near) {
        cuts.add(piece.first());
      } else if (index + 1 < pieces.size() && piece.rows() - offset <= near) {
        cuts.add(pieces.get(index + 1).first());
      } else {
        samples.add(Map.entry(piece, offset));
      }
    }
    cuts.addAll(stored.timesAt(wanted, samples));
    return new ReadPlan(List.copyOf(cuts));
  }

  /**
   * One select for each range. Together they have the rows of {@code whole}, which is unbounded.
   */
  public List<Select> selects(Select whole) {
    List<Select> selects = new ArrayList<>();
    for (int i = 0; i <= cuts.size(); i++) {
      Long lower = i == 0 ? null : cuts.get(i - 1);
      selects.add(whole.between(lower, i == cuts.size() ? null : cuts.get(i)));
    }
    return selects;
  }
}
