package org.questdbsf.sender;

import java.util.HashMap;
import java.util.Map;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.qwp.Names;

/**
 * The columns of a table that begin with nothing but dates. If the sender creates one, it records
 * it as a DATE, so that Spark reads the same day in every time zone. Producer's thread only.
 */
final class DateColumns {
  private static final RecordedType DATE = new RecordedType("DATE", "UTC");

  private final Map<String, Boolean> onlyDates = new HashMap<>(); // by folded name

  /** Notes a value of a column that is not registered yet. The empty name is the timestamp's. */
  void note(String column, boolean isDate) {
    onlyDates.merge(Names.fold(column), isDate, Boolean::logicalAnd);
  }

  /** The types to record; null if there are none. */
  Map<String, RecordedType> types() {
    Map<String, RecordedType> types = new HashMap<>();
    onlyDates.forEach((column, dates) -> types.compute(column, (k, v) -> dates ? DATE : null));
    return types.isEmpty() ? null : types;
  }
}
