package org.questdbsf.admission;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.Wait;

/**
 * Restores the dedup keys of a table that was dropped and that the server recreated from in-flight
 * rows. Without the keys, resent rows would be duplicated.
 *
 * <p>Applies only if the table spec requests creation with keys, this run has seen the table with
 * those keys, and its replacement has none. A table that never had keys, or has different keys, is
 * left alone. The state is shared by all lanes of a server, since a new lane may be the first to
 * meet the new table. Any thread.
 */
final class DedupKeyRepair {

  /** A table that had the keys, and the run that saw it. */
  private record Keyed(String identity, long run) {}

  private record HadKeys(Map<TableKey, Keyed> tables) {}

  /** A lane that has itself seen an evicted table {@linkplain #recall recalls} it. */
  private static final int MOST_TABLES = 256;

  private static final long TIMEOUT_MILLIS = 10_000;
  private static final long POLL_MILLIS = 20;

  private final SqlOverHttp sql;
  private final Clock clock;
  private final Map<TableKey, Keyed> hadKeys;

  DedupKeyRepair(SqlOverHttp sql) {
    this.sql = sql;
    this.clock = sql.context().clock();
    this.hadKeys =
        sql.server()
            .part(
                HadKeys.class,
                () -> new HadKeys(Collections.synchronizedMap(new LinkedHashMap<>())))
            .tables;
  }

  /** Records the table's identity if it has the requested keys. */
  void remember(Endpoint endpoint, TableSpec spec, TableDescription found, long run) {
    if (requestsKeys(spec)
        && TableCompatibility.sameNames(requestedKeys(spec, found), found.dedupKeys())) {
      synchronized (hadKeys) {
        hadKeys.put(new TableKey(endpoint, spec.table()), new Keyed(found.identity(), run));
        if (hadKeys.size() > MOST_TABLES) {
          hadKeys.remove(hadKeys.keySet().iterator().next());
        }
      }
    }
  }

  /** As {@link #remember}, for what a lane has seen earlier, unless something is remembered. */
  void recall(Endpoint endpoint, TableSpec spec, TableDescription before, long run) {
    if (!hadKeys.containsKey(new TableKey(endpoint, spec.table()))) {
      remember(endpoint, spec, before, run);
    }
  }

  /** Whether the table lost its keys when it was recreated. */
  boolean isDue(Endpoint endpoint, TableSpec spec, TableDescription found, long run) {
    Keyed keyed = hadKeys.get(new TableKey(endpoint, spec.table()));
    return requestsKeys(spec)
        && found.dedupKeys().isEmpty()
        && keyed != null
        && keyed.run >= run
        && !keyed.identity.equals(found.identity());
  }

  private static boolean requestsKeys(TableSpec spec) {
    return spec.onMissing() == OnMissingTable.CREATE && spec.declaresKeys();
  }

  /**
   * The requested keys, using the existing table's column names, since the server picks its own
   * name for the designated timestamp. Empty until every key has a column.
   */
  static Set<String> requestedKeys(TableSpec spec, TableDescription found) {
    Set<String> columns = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    columns.addAll(found.columns().keySet());
    Set<String> keys = new LinkedHashSet<>();
    for (String key : spec.dedupKeys()) {
      keys.add(columns.contains(key) ? key : found.designated().orElse(key));
    }
    return keys.size() == spec.dedupKeys().size() && columns.containsAll(keys) ? keys : Set.of();
  }

  /**
   * Enables the keys and waits until they are visible. A new table's columns also appear with a
   * delay.
   *
   * @return the updated table metadata
   * @throws AdmissionDenied if the server refuses, or the keys are not visible within 10 s
   */
  TableDescription enable(Endpoint endpoint, TableSpec spec, TableDescription found)
      throws AdmissionDenied, InterruptedException {
    TableDescription current = found;
    String statement = null;
    try {
      Wait wait = Wait.every(clock, POLL_MILLIS).atMost(TIMEOUT_MILLIS);
      while (!wait.isOver()) {
        Set<String> keys = requestedKeys(spec, current);
        if (!keys.isEmpty() && TableCompatibility.sameNames(keys, current.dedupKeys())) {
          return current;
        }
        if (statement == null && !keys.isEmpty()) {
          statement = statement(current.name(), keys);
          sql.query(endpoint, statement);
        }
        wait.pause();
        Optional<TableDescription> next = TableCache.of(sql, endpoint).describe(spec.table());
        if (next.isEmpty() || !next.get().identity().equals(found.identity())) {
          throw denied(false, endpoint, spec, "it was dropped again", null);
        }
        current = next.get();
      }
    } catch (SqlFailure e) {
      throw denied(e.isPermanent(), endpoint, spec, statement, e);
    }
    String detail =
        statement == null
            ? "it has only the columns " + current.columns().keySet()
            : statement + " has had no effect yet";
    throw denied(false, endpoint, spec, detail, null);
  }

  /** The notice to report after a repair. */
  static String notice(Endpoint endpoint, TableSpec spec, TableDescription found) {
    return ("table '%s' on %s was dropped while rows were in flight, and the server recreated it"
            + " without the keys; they were enabled with %s. Names, partitioning and TTL are"
            + " the server's defaults. To get the configured ones, stop the senders, drop the"
            + " table again, and restart them. Copy its rows first, because they are not sent"
            + " again.")
        .formatted(
            StandIns.shown(found.name()),
            endpoint,
            statement(StandIns.shown(found.name()), requestedKeys(spec, found)));
  }

  private static String statement(String table, Set<String> keys) {
    return "ALTER TABLE " + Sql.identifier(table) + " DEDUP ENABLE " + TableDdl.upsertKeys(keys);
  }

  private static AdmissionDenied denied(
      boolean terminal, Endpoint endpoint, TableSpec spec, String detail, SqlFailure cause) {
    String reason = cause == null ? detail : detail + ": " + cause.describeForUser();
    String problem =
        ("was dropped while rows were in flight, and the server recreated it without the dedup keys"
                + " %s, which cannot be enabled: %s; enable the keys manually, or copy its rows and"
                + " drop it, before you restart the query")
            .formatted(String.join(", ", spec.dedupKeys()), reason);
    return AdmissionDenied.of(
        terminal, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), problem, cause);
  }
}
