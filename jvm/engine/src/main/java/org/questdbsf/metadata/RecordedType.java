package org.questdbsf.metadata;

import java.io.Serializable;

/**
 * The Spark type from which a time column was created.
 *
 * @param sparkType Spark's DDL name in upper case: {@code DATE}, {@code TIMESTAMP_NTZ}, {@code
 *     TIMESTAMP_LTZ(9)}, {@code TIMESTAMP_NTZ(7)} and so on
 * @param zone the zone in which the column's wall-clock times are stored. It is always {@code UTC}
 *     for a date, which is stored as midnight there, and for an instant
 */
public record RecordedType(String sparkType, String zone) implements Serializable {
  /** Whether the column holds days. */
  public boolean isDate() {
    return sparkType.equals("DATE");
  }

  /** Whether the column holds timestamps without a time zone, of any precision. */
  public boolean isWallClock() {
    return sparkType.startsWith("TIMESTAMP_NTZ");
  }
}
