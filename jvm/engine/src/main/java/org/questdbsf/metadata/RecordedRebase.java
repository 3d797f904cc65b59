package org.questdbsf.metadata;

import java.util.List;
import java.util.LongSummaryStatistics;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.metadata.WalMetadata.Early;
import org.questdbsf.metadata.WalMetadata.History;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.StandIns;
import org.slf4j.Logger;

/**
 * Follows a table through {@code ALTER TABLE ... REBASE WAL}, which keeps its rows and gives it a
 * new id.
 *
 * <p>No function of the server tells that from a DROP and a CREATE, but the log does. A rebase
 * begins it with two empty transactions of one writer, at once, and {@code tables()} does not count
 * these. A table whose log begins otherwise, or whose transactions are counted, was created. A
 * table with more rows than its counted transactions can have brought was rebased. The counts end
 * with the server's process, so whoever first gets an answer stores it in the record. Without an
 * answer, the entries get a fault that asks the user.
 *
 * <p>Only a table without rows of its own looks for a namesake. That costs the server nothing if
 * the name was never recorded. Otherwise it goes back table by table, and beyond {@link
 * #RECENT_IDS} only if the log may begin with a rebase.
 */
record RecordedRebase(RecordedEntries entries, TableDescription table) {
  private static final Logger LOG = EscapingLogger.of(RecordedRebase.class);
  private static final int SEEDS = 2;
  private static final long APPLY_MILLIS = 2000;

  /** The two empty transactions are usually less than a millisecond apart. */
  private static final long SEED_GAP_MICROS = 250_000;

  private static final int RECENT_IDS = 256;

  private enum Origin {
    CREATED,
    REBASED,
    UNKNOWN
  }

  /**
   * The table's own entries, and those that it had before a rebase.
   *
   * @param patient as for {@link RecordedEntries#read}
   */
  List<RecordedEntry> read(boolean patient) throws SqlFailure, InterruptedException {
    List<Row> rows = entries.read(table, patient);
    if (RecordedEntry.hasRows(table, rows) || !table.walEnabled() || !table.besideRecord()) {
      return RecordedEntry.own(table, rows);
    }
    try {
      for (Row namesake : ask(namesakes(List.of(table), hasDistantPast(table) && mayHaveSeeds()))) {
        long id = Long.parseLong(namesake.name());
        if (entries.isGone(id)) {
          return inherit(
              id,
              RecordedEntry.all(ask(RecordedEntries.question(List.of(id)))).stream()
                  .filter(entry ->
                      entry.column().equals(RecordedPartitioning.KEY)
                          || !RecordedEntry.applying(table, List.of(entry)).isEmpty())
                  .toList());
        }
      }
    } catch (SqlFailure e) {
      if (!e.isTableMissing() && !e.isDenied()) {
        throw e;
      }
    }
    return List.of();
  }

  static boolean hasDistantPast(TableDescription table) {
    return table.id() > RECENT_IDS;
  }

  /** The name with which a table was created or rebased. */
  static String firstName(TableDescription table) {
    return table.directory().split("~", 2)[0];
  }

  /**
   * The question for the id of the last recorded table with each {@link #firstName}. It searches
   * all ids between those of the tables, so they should be close.
   */
  static String namesakes(List<TableDescription> tables, boolean distant) {
    LongSummaryStatistics ids = tables.stream().mapToLong(TableDescription::id).summaryStatistics();
    return RecordedEntries.lastNamed(
        tables.stream().map(RecordedRebase::firstName).toList(),
        distant ? 0 : ids.getMin() - RECENT_IDS,
        ids.getMax());
  }

  /** The rows about one table, of those that {@link #namesakes} has found nearby. */
  static List<Row> recentNamesakes(TableDescription table, List<Row> rows) {
    return rows.stream()
        .filter(row -> row.value().equals(firstName(table)))
        .filter(row -> Long.parseLong(row.name()) >= table.id() - RECENT_IDS)
        .toList();
  }

  /** The question for {@link #mayBeSeeds}. */
  static String seeds(TableDescription table) {
    return WalMetadata.earliest(table, SEEDS);
  }

  /** A server may have deleted the start of the log. */
  static boolean mayBeSeeds(List<Row> rows) {
    List<Early> first = rows.stream().map(Early::of).toList();
    if (!first.isEmpty() && first.get(0).number() > 1) {
      return true;
    }
    return first.size() == SEEDS
        && first.get(1).commitMicros() - first.get(0).commitMicros() < SEED_GAP_MICROS
        && first.stream().allMatch(Early::mayBeEmpty);
  }

  private List<RecordedEntry> inherit(long id, List<RecordedEntry> earlier)
      throws SqlFailure, InterruptedException {
    Origin origin = earlier.isEmpty() ? Origin.CREATED : origin();
    if (origin == Origin.UNKNOWN) {
      return earlier.stream().map(entry -> doubted(id, entry)).toList();
    }
    List<RecordedEntry> kept = origin == Origin.REBASED ? earlier : List.of();
    try {
      entries.succeed(table, id, kept);
    } catch (SqlFailure | SfException e) { // this user may only read; the next lookup decides again
      LOG.debug("Cannot record the origin of table '{}': {}", table.name(), e.getMessage());
    }
    return kept;
  }

  private RecordedEntry doubted(long id, RecordedEntry entry) {
    RecordedType type = entry.type();
    String fault =
        ("column '%s' of table '%s' was recorded as %s when the table had another id, and the"
             + " server does not show whether the table was rebased or created again. After REBASE"
             + " WAL, run: %s; after DROP TABLE, run: %s; or set record_types=off and read it with"
             + " column_types")
            .formatted(
                entry.column(),
                StandIns.shown(table.name()),
                Escaping.value(type.sparkType()),
                RecordedEntries.copyStatement(id, table),
                RecordedEntries.dropStatement(id));
    return entry.with(new RecordedType(type.sparkType(), type.zone(), fault));
  }

  boolean countsAsCreated() throws SqlFailure, InterruptedException {
    return byCounts() == Origin.CREATED;
  }

  private Origin origin() throws SqlFailure, InterruptedException {
    try {
      return mayHaveSeeds() ? byCounts() : Origin.CREATED;
    } catch (SqlFailure e) {
      if (e.isStatementError() || e.isDenied()) {
        return Origin.UNKNOWN;
      }
      throw e;
    }
  }

  /** True also if the server does not show the log. */
  private boolean mayHaveSeeds() throws SqlFailure, InterruptedException {
    try {
      return mayBeSeeds(ask(seeds(table)));
    } catch (SqlFailure e) {
      if (e.isPermanent()) {
        return true;
      }
      throw e;
    }
  }

  /**
   * Others may be writing, so the rows are counted first, and the log only as far as it was then.
   */
  private Origin byCounts() throws SqlFailure, InterruptedException {
    entries.awaitBriefly(table.name(), APPLY_MILLIS); // until then, tables() has no counts
    long rows = (Long) query("SELECT count() FROM " + Sql.identifier(table.name())).get(0).get(0);
    List<List<Object>> found =
        query(
            "SELECT wal_tx_count, wal_tx_size_max, coalesce(wal_txn, 0) FROM tables() WHERE"
                + " replica_batch_count = 0 AND (table_row_count >= 0 OR wal_tx_count > 0) AND id ="
                + " "
                + table.id());
    if (found.isEmpty()) {
      return Origin.UNKNOWN;
    }
    long counted = (Long) found.get(0).get(0);
    long mostRows = counted * (Long) found.get(0).get(1);
    long last = Math.max(SEEDS, (Long) found.get(0).get(2));
    History logged = WalMetadata.history(entries.sql(), entries.host(), table, last);
    long uncounted = logged.writes() - counted;
    if (!logged.beganInThisProcess()) {
      return Origin.UNKNOWN;
    } else if (uncounted < SEEDS) {
      return Origin.CREATED;
    }
    // A rename restarts the counts too, and two changes of structure may be one there and back.
    boolean keptName = table.directory().startsWith(table.name() + "~") && logged.changes() < 2;
    return keptName && uncounted == SEEDS && rows > mostRows ? Origin.REBASED : Origin.UNKNOWN;
  }

  private List<Row> ask(String question) throws SqlFailure, InterruptedException {
    return UnionQuery.run(entries.sql(), entries.host(), question);
  }

  private List<List<Object>> query(String statement) throws SqlFailure, InterruptedException {
    return entries.sql().lookUp(entries.host(), statement, false).rows();
  }
}
