package org.questdbsf.spark.write.encode;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.admission.TooOld;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * The range of designated timestamps that a table accepts. QuestDB refuses a whole frame for one
 * time before 1970 or after 9999. It acknowledges and then discards rows older than the table's
 * TTL, and those of read-only partitions. A late row can erase the history of a live view. This
 * class refuses all of them row by row.
 */
public final class DesignatedRange {
  private static final long NANOS_IN_MICRO = 1000;

  /** The number of rows between checks of the clock and other lanes' rows. */
  private static final int REFRESH_ROWS = 1024;

  /** A margin for estimating the floor, because months differ in length. */
  private static final long MARGIN_MICROS = TimeUnit.DAYS.toMicros(4);

  private final long unitsInMicro;
  private final long latest;
  private final RetentionFloor ttl;
  private long newest = Long.MIN_VALUE;
  private final long floorAtStart;
  private final ReadOnlyPartitions readOnly;
  private final long writableFrom;
  private final LiveHistory history;
  private long floor;
  private boolean ttlKnown;
  private long newestAtRefresh;
  private int untilRefresh;
  private long refused = Long.MAX_VALUE;

  /**
   * Creates the range for one table.
   *
   * @param type TIMESTAMP or TIMESTAMP_NANOS
   * @param ttl the table's retention floor, updated by the lane's table checks
   * @param times the floor until the first check, and the read-only partitions
   */
  public DesignatedRange(QwpType type, RetentionFloor ttl, LaneSettings.Times times) {
    this.floorAtStart = times.ttlFloorMicros();
    this.floor = floorAtStart;
    this.readOnly = times.readOnly();
    this.writableFrom = readOnly.writableFrom();
    this.history = times.history();
    boolean nanos = type == QwpType.TIMESTAMP_NANOS;
    this.unitsInMicro = nanos ? NANOS_IN_MICRO : 1;
    this.latest = nanos ? QwpLimits.MAX_DESIGNATED_NANOS : QwpLimits.MAX_DESIGNATED_MICROS;
    this.ttl = times.takesExpired() ? new RetentionFloor() : ttl;
  }

  /**
   * Checks one time in the column's unit.
   *
   * @throws org.questdbsf.error.SfException VALUE_INVALID or VIEW_HISTORY_LOST
   */
  void check(long time) {
    if (time < 0) {
      throw FieldWriters.invalid(
          "designated timestamp " + instant(time) + " is before 1970, which QuestDB refuses");
    }
    long micros = unitsInMicro == 1 ? time : time / NANOS_IN_MICRO; // a constant divides faster
    if (time > latest) {
      throw FieldWriters.invalid(
          "designated timestamp %s is after %s, the latest that QuestDB can store in this column"
              .formatted(instant(time), instant(latest)));
    }
    if (micros < writableFrom && readOnly.mayContain(micros)) {
      refused = micros;
      readOnly.check(micros);
    }
    newest = Math.max(newest, micros);
    // The TTL is unknown until the table is checked, possibly long after the lane opened.
    if (--untilRefresh <= 0 || ttlKnown != ttl.isSet() || floorMayReach(micros)) {
      refresh();
    }
    if (micros < floor) {
      refused = micros;
      throw new TooOld(
          "designated timestamp "
              + RetentionFloor.reason(instant(time), instant(floor * unitsInMicro))
              + ". QuestDB discards whole partitions, so it may still have rows of this age. An"
              + " overwrite that leaves them out removes them");
    }
    if (micros <= history.newestMicros()) {
      throw history.lateRow(micros);
    }
  }

  /** The last time that was refused for its age since the last call, or the largest long. */
  public long takeRefusedMicros() {
    long micros = refused;
    refused = Long.MAX_VALUE;
    return micros;
  }

  /** Whether the rows since the last check may have raised the floor above this one. */
  private boolean floorMayReach(long micros) {
    return ttlKnown
        && newest > newestAtRefresh
        && micros < newest
        && micros < floor + (newest - newestAtRefresh) + ttl.stepMicros() + MARGIN_MICROS;
  }

  private void refresh() {
    untilRefresh = REFRESH_ROWS;
    newestAtRefresh = newest;
    ttl.observe(newest);
    long now = TimeUnit.MILLISECONDS.toMicros(EngineContext.shared().clock().epochMillis());
    ttlKnown = ttl.isSet();
    floor = ttlKnown ? ttl.micros(now) : floorAtStart;
  }

  private Instant instant(long time) {
    return Instant.EPOCH.plus(time / unitsInMicro, ChronoUnit.MICROS);
  }
}
