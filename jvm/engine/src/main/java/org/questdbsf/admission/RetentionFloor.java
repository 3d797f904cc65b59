package org.questdbsf.admission;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.metadata.ServerUnits;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;

/**
 * The time before which a table discards rows, by its TTL. The server counts a TTL from the earlier
 * of the clock and the newest row of the table (measured), so that a backfill into an old table is
 * legal. Any thread; times are microseconds since 1970.
 *
 * <p>A TTL removes a partition when its end is old enough. A storage policy of QuestDB Enterprise
 * does so when its start is, and so also removes rows that are younger than its time. Under a
 * policy, the floor is therefore the start of the first partition that stays.
 */
public final class RetentionFloor {
  /** No floor: no timestamp is below this value. */
  public static final long NONE = Long.MIN_VALUE;

  private static final long MICROS = 1_000_000L;

  /** A table whose newest row has this age counts as current. */
  private static final long CURRENT_MICROS = 600 * MICROS;

  /**
   * One value, so that no reader pairs an old amount with a new unit.
   *
   * @param policyPartitions the table's partitions if this is a storage policy; null for a TTL
   */
  private record Ttl(int amount, ChronoUnit unit, PartitionUnit policyPartitions) {}

  private final AtomicLong newest = new AtomicLong(NONE);
  private volatile Ttl current = new Ttl(0, ChronoUnit.HOURS, null);
  private volatile boolean deferred;

  /**
   * Updates the floor from the result of a table check.
   *
   * @param value TTL in units; 0: none
   * @param unitName HOUR, DAY, WEEK, MONTH or YEAR
   * @param newestMicros newest row of the table, or {@link #NONE}
   */
  void update(int value, String unitName, long newestMicros) {
    update(value, unitName, null, newestMicros);
  }

  /** As the above, for a storage policy if its table's partitions are given. */
  void update(int value, String unitName, PartitionUnit policyPartitions, long newestMicros) {
    ChronoUnit unit = value == 0 ? ChronoUnit.HOURS : ServerUnits.parse(unitName, "the TTL");
    current = new Ttl(value, unit, policyPartitions);
    observe(newestMicros);
  }

  /**
   * Updates the floor from a lookup. QuestDB Enterprise turns a TTL into a storage policy, which
   * {@code tables()} does not show; there the requested one stands in.
   */
  void update(TableState state, ServerRelease release, TableSpec spec) {
    TableDescription.Ttl ttl = state.table().retention();
    deferred = spec.deferredTtl() != null;
    if (deferred) {
      TableDescription.Ttl later = TableDdl.parseTtl(spec.deferredTtl());
      update(later.value(), later.unit(), state.newestMicros());
    } else if (spec.ttl() != null && ttl.value() == 0 && release.mayHavePolicies()) {
      TableDescription.Ttl policy = TableDdl.parseTtl(spec.ttl());
      PartitionUnit partitions = state.table().partitionUnit().orElse(null);
      update(policy.value(), policy.unit(), partitions, state.newestMicros());
    } else {
      update(ttl.value(), ttl.unit(), state.newestMicros());
    }
  }

  /** Forgets the newest row after the table was replaced. */
  void forget() {
    newest.set(NONE);
  }

  /** Records a row that was written. */
  public void observe(long micros) {
    if (micros > newest.get()) {
      newest.accumulateAndGet(micros, Math::max);
    }
  }

  /** Says why a row of this time is refused. */
  public static String reason(Object time, Object floor) {
    return "%s is older than the table's TTL allows (%s): the server would acknowledge the row and discard it. Filter such rows, or raise the TTL. %s"
        .formatted(time, floor, TableDescription.Ttl.COPY_VIEWS_FIRST);
  }

  /** Whether the table keeps all rows for now; see {@link TableSpec#deferredTtl}. */
  public boolean isDeferred() {
    return deferred;
  }

  /** Whether the table has a TTL at all. */
  public boolean isSet() {
    return current.amount > 0;
  }

  /** Rows before this time are discarded by the server; {@link #NONE} if none are. */
  public long micros(long nowMicros) {
    return micros(nowMicros, newest.get());
  }

  private long micros(long nowMicros, long last) {
    Ttl ttl = current;
    if (ttl.amount == 0 || last == NONE) {
      return NONE;
    }
    long from = Math.min(nowMicros, last);
    long seconds = Math.floorDiv(from, MICROS);
    ZonedDateTime floor =
        Instant.ofEpochSecond(seconds).atZone(ZoneOffset.UTC).minus(ttl.amount, ttl.unit);
    PartitionUnit partitions = ttl.policyPartitions;
    if (partitions == null) {
      return floor.toEpochSecond() * MICROS + Math.floorMod(from, MICROS);
    }
    Instant firstYoung = partitions.end(floor.toInstant());
    Instant active = partitions.start(Instant.ofEpochSecond(Math.floorDiv(last, MICROS)));
    return Math.min(firstYoung.getEpochSecond(), active.getEpochSecond()) * MICROS;
  }

  /** About how far the floor may jump at once: by a partition under a policy, and otherwise not. */
  public long stepMicros() {
    PartitionUnit partitions = current.policyPartitions;
    return partitions == null ? 0 : partitions.shortest().toSeconds() * MICROS;
  }

  /**
   * The time from which on the server keeps rows; {@link #NONE} if it keeps all. It discards whole
   * partitions, so this is the start of the one that has the floor. Under an unknown unit it is the
   * floor itself.
   */
  public long keptFrom(long nowMicros, String partitionBy) {
    long floor = micros(nowMicros);
    if (floor <= 0 || partitionBy.equals(PartitionUnit.NONE)) {
      return NONE;
    }
    return PartitionUnit.find(partitionBy)
        .map(known -> known.start(Instant.ofEpochSecond(floor / MICROS)).getEpochSecond() * MICROS)
        .orElse(floor);
  }

  /**
   * Whether the times of some rows need a look, because they may be too old or raise the floor.
   * They need none while a feed writes current rows.
   */
  public boolean concerns(long oldestMicros, long nowMicros) {
    return isSet()
        && (newest.get() < nowMicros - CURRENT_MICROS
            || oldestMicros < micros(nowMicros, nowMicros) + CURRENT_MICROS);
  }

  /** Returns the TTL in readable form, or "none". */
  @Override
  public String toString() {
    Ttl ttl = current;
    return ttl.amount == 0 ? "none" : ttl.amount + " " + ttl.unit.name();
  }
}
