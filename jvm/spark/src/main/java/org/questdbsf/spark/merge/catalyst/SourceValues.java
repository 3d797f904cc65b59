package org.questdbsf.spark.merge.catalyst;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.DataType;

/** What the source of a MERGE has for one column that ON equates. Tasks collect it in parts. */
final class SourceValues implements Serializable {
  /** The longest list that a read pushes down. */
  static final int MAX_VALUES = 1_000;

  private static final long serialVersionUID = 1L;

  /** Both ends are included, and are in Spark's own form of the column's type. */
  record Range(Number first, Number last) implements Serializable {
    Range joined(Range other) {
      return new Range(
          first.longValue() <= other.first.longValue() ? first : other.first,
          last.longValue() >= other.last.longValue() ? last : other.last);
    }
  }

  private final DataType type;
  private final long bucketWidth;
  private final Map<Long, Range> buckets = new HashMap<>();
  private Set<Object> distinct = new HashSet<>(); // null if there are too many
  private boolean hasNull;

  /** With a width of 0, it collects no ranges. Otherwise the values must be whole numbers. */
  SourceValues(DataType type, long bucketWidth) {
    this.type = type;
    this.bucketWidth = bucketWidth;
  }

  void add(InternalRow row, int at) {
    if (row.isNullAt(at)) {
      hasNull = true;
    } else if (distinct != null || bucketWidth > 0) {
      Object value = row.get(at, type);
      if (distinct != null && !distinct.contains(value)) {
        list(InternalRow.copyValue(value));
      }
      if (bucketWidth > 0) {
        Number number = (Number) value;
        long bucket = Math.floorDiv(number.longValue(), bucketWidth);
        buckets.merge(bucket, new Range(number, number), Range::joined);
      }
    }
  }

  void add(SourceValues other) {
    hasNull |= other.hasNull;
    other.buckets.forEach((bucket, range) -> buckets.merge(bucket, range, Range::joined));
    if (other.distinct == null) {
      distinct = null;
    } else {
      other.distinct.forEach(this::list);
    }
  }

  private void list(Object value) {
    if (distinct != null && distinct.add(value)) {
      distinct = distinct.size() > MAX_VALUES || !(value instanceof Serializable) ? null : distinct;
    }
  }

  boolean hasNull() {
    return hasNull;
  }

  /** The different values other than null; empty if there are too many. */
  Optional<List<Object>> listed() {
    return Optional.ofNullable(distinct).map(List::copyOf);
  }

  /** Ascending ranges that cover the values, one for each run of neighboring buckets. */
  List<Range> ranges() {
    List<Range> runs = new ArrayList<>();
    new TreeMap<>(buckets)
        .forEach((bucket, range) ->
            runs.add(
                buckets.containsKey(bucket - 1) && !runs.isEmpty()
                    ? runs.remove(runs.size() - 1).joined(range)
                    : range));
    return runs;
  }
}
