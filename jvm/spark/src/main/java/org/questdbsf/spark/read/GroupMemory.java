package org.questdbsf.spark.read;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.read.RowCensus;
import org.questdbsf.read.Select;
import org.questdbsf.read.ServerColumn;

/**
 * Bounds the memory that a server needs for a grouping. A server keeps all groups in memory, and
 * its only limit is that of the whole process.
 *
 * <p>There are no more groups than rows, nor than combinations of the keys' values. A table's
 * layout often proves that these are few. Otherwise the server measures the keys, with functions
 * that need a fixed amount of memory. It has no such function for the number of distinct texts.
 *
 * <p>If the server still refuses a grouping or breaks it off, for example at its limit of memory or
 * time, the task warns and reads its rows instead.
 */
record GroupMemory(Aggregates grouping, RowCensus stored, Select range) {
  static final long MAX_BYTES = 32 << 20;

  /** For each value of a group and for its entry, with the slack of a map that has just doubled. */
  private static final int VALUE_BYTES = 16;

  /** A server copies a text key into several maps and buffers, each of which grows by doubling. */
  private static final int TEXT_COPIES = 8;

  private static final double UNKNOWN = Double.POSITIVE_INFINITY;

  /** Whether the groups of these rows are known to fit into {@link #MAX_BYTES}. */
  boolean isBounded(Select rows, ServerTables server) {
    if (grouping.keys() == 0) {
      return true;
    }
    List<ReadColumn> uncounted = new ArrayList<>();
    List<String> counts = new ArrayList<>();
    List<String> lengths = new ArrayList<>();
    for (Aggregates.Part part : grouping.parts().subList(0, grouping.keys())) {
      ReadColumn key = part.column();
      if (key.is(QwpType.VARCHAR)) {
        lengths.add("max(" + SizeEstimate.length(key).orElseThrow() + ")");
      }
      if (isCountable(key)) {
        counts.add("approx_count_distinct(cast(" + part.ofGroup() + " AS LONG))");
      } else {
        uncounted.add(key);
      }
    }
    if (lengths.isEmpty() && fits((double) stored.rowsUnlisted(range), 0)) {
      return true;
    }
    double combinations = uncounted.stream().mapToDouble(this::valuesOf).reduce(1, (a, b) -> a * b);
    if (lengths.isEmpty() && counts.isEmpty() && fits(combinations, 0)) {
      return true;
    }
    List<String> asked =
        Stream.of(List.of("count()"), counts, lengths).flatMap(List::stream).toList();
    long[] found = SizeEstimate.measure(rows, asked, server).orElse(null);
    if (found == null) {
      return false;
    }
    for (int i = 1; i <= counts.size(); i++) {
      combinations *= found[i] + 1.0; // and null
    }
    return fits(
        Math.min((double) found[0], combinations),
        Arrays.stream(found).skip(1L + counts.size()).sum());
  }

  private boolean fits(double groups, long textBytes) {
    long doubts = grouping.parts().stream().filter(part -> part.doubt() != null).count();
    long values = grouping.ofGroups().selectList().size() + doubts;
    return groups * (VALUE_BYTES * (values + 1.0) + TEXT_COPIES * (double) textBytes) <= MAX_BYTES;
  }

  private static boolean isCountable(ReadColumn key) {
    boolean integer = key.is(QwpType.SHORT) || key.is(QwpType.INT) || key.is(QwpType.LONG);
    return integer || (key.requireReadable().isTime() && key.dateTrunc() == null);
  }

  /** The most values that a key can have. */
  private double valuesOf(ReadColumn key) {
    if (key.dateTrunc() != null) {
      double bucket =
          key.dateTrunc().bucketSeconds()
              * 1e9
              / ServerColumn.unitNanos(key.requireReadable().type());
      return stored.pieces(range, 1).stream()
          .mapToDouble(piece -> (piece.last() - piece.first()) / bucket + 2)
          .sum();
    }
    Long symbols = stored.layout().symbols().get(key.name());
    return switch (key.requireReadable().type()) {
      case BOOLEAN -> 2;
      case BYTE -> 1 << Byte.SIZE;
      case CHAR -> 1 << Character.SIZE;
      case SYMBOL -> symbols == null ? UNKNOWN : symbols + 1.0;
      default -> UNKNOWN;
    };
  }
}
