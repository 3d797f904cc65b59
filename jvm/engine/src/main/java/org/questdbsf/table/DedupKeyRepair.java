package org.questdbsf.table;

import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.PerContext;

/**
 * Restores the dedup keys of a table that was dropped and that the server recreated from in-flight
 * rows. Without the keys, resent rows would be duplicated.
 *
 * <p>Applies only if the table spec requests creation with keys, this process has seen the table
 * with those keys, and its replacement has none. A table that never had keys, or has different
 * keys, is left alone. The state is shared by all lanes of a context, since a new lane may be the
 * first to meet the new table. Any thread.
 */
final class DedupKeyRepair {
  private record At(Endpoint endpoint, String table) {}

  private static final PerContext<Map<At, String>> HAD_KEYS = PerContext.of(ConcurrentHashMap::new);
  private static final long SHOW_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long LOOK_MILLIS = 20;

  private final SqlOverHttp sql;
  private final TableLookup lookup;
  private final Clock clock;
  private final Map<At, String> hadKeys;

  DedupKeyRepair(SqlOverHttp sql, TableLookup lookup) {
    this.sql = sql;
    this.lookup = lookup;
    this.clock = sql.context().clock();
    this.hadKeys = HAD_KEYS.in(sql.context());
  }

  /** Records the table's identity if it has the requested keys. */
  void note(Endpoint endpoint, TableSpec spec, TableLookup.Found found) {
    if (isAskedFor(spec) && TableCompatibility.sameNames(wanted(spec, found), found.dedupKeys())) {
      hadKeys.put(at(endpoint, spec), found.identity());
    }
  }

  /** Whether the table lost its keys when it was recreated. */
  boolean isDue(Endpoint endpoint, TableSpec spec, TableLookup.Found found) {
    String keyed = hadKeys.get(at(endpoint, spec));
    return isAskedFor(spec)
        && found.dedupKeys().isEmpty()
        && keyed != null
        && !keyed.equals(found.identity());
  }

  private static boolean isAskedFor(TableSpec spec) {
    return spec.onMissing() == OnMissingTable.CREATE && !spec.dedupKeys().isEmpty();
  }

  /**
   * The requested keys, using the existing table's column names, since the server picks its own
   * name for the designated timestamp. Empty until every key has a column.
   */
  static Set<String> wanted(TableSpec spec, TableLookup.Found found) {
    Set<String> there = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    there.addAll(found.columns().keySet());
    Set<String> keys = new LinkedHashSet<>();
    for (String key : spec.dedupKeys()) {
      keys.add(there.contains(key) || found.designated() == null ? key : found.designated());
    }
    return keys.size() == spec.dedupKeys().size() && there.containsAll(keys) ? keys : Set.of();
  }

  /**
   * Enables the keys and waits until they are visible. A new table's columns also appear with a
   * delay.
   *
   * @return the updated table metadata
   * @throws AdmissionDenied if the server refuses, or the keys are not visible within 10 s
   */
  TableLookup.Found enable(Endpoint endpoint, TableSpec spec, TableLookup.Found found)
      throws AdmissionDenied, InterruptedException {
    TableLookup.Found now = found;
    String statement = null;
    try {
      long end = clock.nanoTime() + SHOW_NANOS;
      while (clock.nanoTime() - end < 0) {
        Set<String> keys = wanted(spec, now);
        if (!keys.isEmpty() && TableCompatibility.sameNames(keys, now.dedupKeys())) {
          return now;
        }
        if (statement == null && !keys.isEmpty()) {
          statement = statement(now.table(), keys);
          sql.query(endpoint, statement);
        }
        TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        Optional<TableLookup.Found> next = lookup.find(endpoint, spec.table());
        if (next.isEmpty() || !next.get().identity().equals(found.identity())) {
          throw denied(false, endpoint, spec, "it was dropped once more", null);
        }
        now = next.get();
      }
    } catch (SqlFailure e) {
      throw denied(SqlErrors.isFinal(e) || SqlErrors.isDenied(e), endpoint, spec, statement, e);
    }
    String why =
        statement == null
            ? "it has only the columns " + now.columns().keySet()
            : statement + " has had no effect yet";
    throw denied(false, endpoint, spec, why, null);
  }

  /** The notice to report after a repair. */
  static String notice(Endpoint endpoint, TableSpec spec, TableLookup.Found found) {
    return ("table '%s' on %s was dropped while rows were on the way, and the server recreated"
            + " it without the keys; they were enabled with %s. Names, partitioning and TTL"
            + " are the server's choice: to have the table as asked for, stop the senders, drop"
            + " it once more, and start them again.")
        .formatted(found.table(), endpoint, statement(found.table(), wanted(spec, found)));
  }

  private static String statement(String table, Set<String> keys) {
    StringJoiner list = new StringJoiner(", ", "(", ")");
    keys.forEach(key -> list.add(CreateTable.identifier(key)));
    return "ALTER TABLE " + CreateTable.identifier(table) + " DEDUP ENABLE UPSERT KEYS" + list;
  }

  private static AdmissionDenied denied(
      boolean terminal, Endpoint endpoint, TableSpec spec, String why, SqlFailure cause) {
    return AdmissionDenied.of(
        terminal,
        ErrorCode.TABLE_MISMATCH,
        spec.table(),
        ("table '%s' on %s was dropped while rows were on the way, and the server recreated it"
             + " without the dedup keys %s, which cannot be enabled: %s; drop the table or enable"
             + " the keys by hand before the query is started again.")
            .formatted(
                spec.table(),
                endpoint,
                String.join(", ", spec.dedupKeys()),
                cause == null ? why : why + ": " + SqlErrors.of(cause)),
        cause);
  }

  private static At at(Endpoint endpoint, TableSpec spec) {
    return new At(endpoint, spec.table().toLowerCase(Locale.ROOT));
  }
}
