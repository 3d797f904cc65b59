package org.questdbsf.table;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;

/**
 * Detects whether a send loop's tables were replaced after their check. Clients are not notified of
 * a drop: the server loses the next frame and recreates the table, without keys, for the one after
 * it. Two signals reveal this: an acknowledgement that does not account for its frames ({@code
 * OkAudit}), and the table identity that SQL reports. Loop's thread only.
 */
final class TableChangeDetector {
  /** After a pause this long, the next frame waits for a lookup. */
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Lookups take at most a quarter of the time, however slow the server's SQL is. */
  private static final int COST_FACTOR = 4;

  private final long quietNanos;
  private final long busyNanos;
  private final int costFactor;
  private final Map<TableKey, TableDescription> snapshots = new HashMap<>();

  /** The tables with a snapshot and the absent ones, by lower-case name. */
  private final Map<Endpoint, Set<String>> identified = new HashMap<>();

  private final Set<TableKey> auditFailures = new HashSet<>();
  private long checkedAt;
  private long lastLookupAt;
  private long cost;

  TableChangeDetector(Clock clock) {
    this(QUIET_NANOS, BUSY_NANOS, COST_FACTOR, clock);
  }

  /**
   * @param quietNanos the maximum age of a lookup when nothing is in flight
   * @param busyNanos the maximum age of a lookup otherwise
   * @param costFactor the minimum interval between lookups, as a multiple of their duration
   */
  TableChangeDetector(long quietNanos, long busyNanos, int costFactor, Clock clock) {
    this.quietNanos = quietNanos;
    this.busyNanos = busyNanos;
    this.costFactor = costFactor;
    this.checkedAt = clock.nanoTime();
  }

  /** Records that a table, as it was at this time, passed its check. */
  void checked(Endpoint endpoint, String table, TableDescription found, long at) {
    forget(endpoint, table);
    snapshots.put(new TableKey(endpoint, table), found);
    identified(endpoint).add(Names.fold(table));
    checkedAt = notBefore(at);
  }

  /** Records the columns that a lookup found for a checked table. */
  void altered(Endpoint endpoint, String table, TableDescription found) {
    snapshots.put(new TableKey(endpoint, table), found);
  }

  /** Records that a table is missing and that the server may create it. */
  void absent(Endpoint endpoint, String table, long at) {
    forget(endpoint, table);
    identified(endpoint).add(Names.fold(table));
    checkedAt = notBefore(at);
  }

  /** Whether the last check found no table. */
  boolean isAbsent(Endpoint endpoint, String table) {
    return identified(endpoint).contains(Names.fold(table)) && snapshot(endpoint, table) == null;
  }

  /** How many tables a lookup can tell to have been replaced since their check. */
  int identifiedCount(Endpoint endpoint) {
    return identified(endpoint).size();
  }

  private Set<String> identified(Endpoint endpoint) {
    return identified.computeIfAbsent(endpoint, key -> new HashSet<>());
  }

  /** Returns the later of {@code since} and the last check, which supersedes older lookups. */
  long notBefore(long since) {
    return since - checkedAt >= 0 ? since : checkedAt;
  }

  /** Forgets a table, for example because the server provides no metadata for it. */
  void forget(Endpoint endpoint, String table) {
    TableKey key = new TableKey(endpoint, table);
    snapshots.remove(key);
    identified(endpoint).remove(key.table());
    auditFailures.remove(key);
  }

  /** The result of the table's last check, or null. */
  TableDescription snapshot(Endpoint endpoint, String table) {
    return snapshots.get(new TableKey(endpoint, table));
  }

  /** Names of the tables that a lookup can identify on a server. */
  List<String> tables(Endpoint endpoint) {
    return List.copyOf(identified(endpoint));
  }

  /** Records that an acknowledgement did not account for a table's rows. */
  void recordAuditFailure(Endpoint endpoint, String table) {
    auditFailures.add(new TableKey(endpoint, table));
  }

  /** Whether an acknowledgement has failed the audit for this table since its last check. */
  boolean failedAudit(Endpoint endpoint, String table) {
    return auditFailures.contains(new TableKey(endpoint, table));
  }

  /**
   * Records a lookup of all tables.
   *
   * @param began when the lookup began, in clock nanoseconds
   * @param nanos the estimated duration of a lookup
   */
  void recordLookup(long began, long nanos) {
    lastLookupAt = began;
    cost = nanos;
  }

  /**
   * Whether another lookup is due.
   *
   * @param quiet whether nothing is in flight
   */
  boolean isDue(boolean quiet, long now) {
    long age = now - lastLookupAt;
    return age >= maxLookupAge(quiet)
        && age >= costFactor * cost
        && !identified.values().stream().allMatch(Set::isEmpty);
  }

  /** The maximum age of a lookup reused from another loop. */
  long maxLookupAge(boolean quiet) {
    return quiet ? quietNanos : busyNanos;
  }
}
