package org.questdbsf.metadata;

import static org.questdbsf.metadata.Sql.literal;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * All SQL over the server's two functions for WAL metadata, and the parsing of its rows. A method
 * that takes a connection runs its query. The others return text, for a caller that embeds it in a
 * larger statement or has its own rules for retries. A <i>question</i> is a part of a {@link
 * UnionQuery}.
 *
 * <p>{@code wal_tables()} has a row for each table with a WAL:
 *
 * <ul>
 *   <li>{@code writerTxn} is the last transaction that is applied, and so visible.
 *   <li>{@code sequencerTxn} is the last one in the WAL. It leaves out the schema changes and
 *       renames that were logged while the table was {@code suspended}, until the next write or
 *       until a moment after the table resumes. Only {@link #lastLogged} shows those.
 * </ul>
 *
 * <p>{@code wal_transactions(table)} has a row for each transaction, except for the applied ones
 * that the server has deleted. It reads the table's whole history unless a LIMIT stops it.
 *
 * <ul>
 *   <li>{@code sequencerTxn} is the transaction's number, and {@code timestamp} its commit time.
 *   <li>{@code walId} is positive for a writer, and negative for a schema change or a rename.
 *   <li>{@code structureVersion} counts the schema changes and renames so far.
 *   <li>{@code rowCount}, {@code minTimestamp} and {@code maxTimestamp} describe its rows. The
 *       WAL's default format does not record them.
 * </ul>
 *
 * <p>A server's cached plan stays with the table that it first met, so each call of {@code
 * wal_transactions} has an alias with the table's id, or a random one. A server also confuses WALs
 * that are open together, so a statement must open one at a time.
 */
public final class WalMetadata {
  /** Reads each column of {@code wal_tables()} that this class uses. */
  public static final String PROBE_OF_TABLES =
      "SELECT name, suspended, writerTxn, sequencerTxn FROM wal_tables() LIMIT 1";

  /** The same for {@code wal_transactions}. Takes a table's name as a literal, and its id. */
  public static final String PROBE_OF_TRANSACTIONS =
      "SELECT sequencerTxn, timestamp, walId, rowCount, minTimestamp, maxTimestamp,"
          + " structureVersion FROM wal_transactions(%1$s) t%2$s LIMIT 1";

  /** Follows {@code FROM tables() t}, and provides the columns of {@link #JOINED_POSITION}. */
  public static final String JOIN = "LEFT JOIN wal_tables() w ON w.name = t.table_name";

  /** Arguments of {@code concat} for the text "applied logged", or "-1 -1" without a WAL. */
  public static final String JOINED_POSITION =
      "coalesce(writerTxn, -1), ' ', coalesce(sequencerTxn, -1)";

  /** The same as two columns. */
  public static final String JOINED_NUMBERS = "coalesce(writerTxn, -1), coalesce(sequencerTxn, -1)";

  /** The column with a table's name, for conditions on {@link #POSITIONS} and {@link #isBehind}. */
  static final String NAME = "name";

  /** The question for each table's name and {@link Position#of position}. A WHERE may follow. */
  static final String POSITIONS = "name,concat(writerTxn,'/',sequencerTxn),false FROM wal_tables()";

  /** The numbers of a table's last applied transaction, and of the last one in its WAL. */
  public record Position(long applied, long logged) {
    /** Parses a row of {@link WalMetadata#POSITIONS}. */
    static Position of(Row row) {
      String[] numbers = row.value().split("/", -1);
      return new Position(Long.parseLong(numbers[0]), Long.parseLong(numbers[1]));
    }
  }

  /**
   * A table's {@link Position}, and whether the server has stopped applying its WAL. The numbers
   * are boxed, so that a null for one table does not fail a listing of all.
   */
  public record Status(String table, boolean suspended, Long applied, Long logged) {}

  /**
   * A writer's transaction. If the WAL does not describe its rows, they count as 0, and their
   * timestamps are null.
   *
   * @param until exclusive
   */
  public record Write(long number, long writer, Instant from, Instant until, long rows) {
    /** Parses a row of {@link WalMetadata#writesSql}. */
    public static Write of(List<Object> row) {
      long number = (Long) row.get(0);
      long writer = (Long) row.get(1);
      long rows = row.get(4) instanceof Long count ? count : 0;
      // The server shows whole microseconds, rounded down, also for a table in nanoseconds.
      return row.get(2) instanceof Long first && row.get(3) instanceof Long last
          ? new Write(number, writer, instant(first), instant(last + 1), rows)
          : new Write(number, writer, null, null, rows);
    }

    private static Instant instant(long micros) {
      return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }
  }

  /** A WAL's last schema change, and how many it has after transaction {@code after}. */
  record ChangeCount(long last, long count, long after) {
    /** Parses the row of {@link WalMetadata#countChanges}; null if the WAL has no change. */
    static ChangeCount of(Row row) {
      if (row == null || row.name() == null) {
        return null;
      }
      String[] numbers = row.value().split("/", -1);
      return new ChangeCount(
          Long.parseLong(row.name()), Long.parseLong(numbers[0]), Long.parseLong(numbers[1]));
    }
  }

  /**
   * One of the first transactions of a WAL.
   *
   * @param mayBeEmpty whether it is of the table's first writer, and shows no rows
   */
  record Early(long number, long commitMicros, boolean mayBeEmpty) {
    /** Parses a row of {@link WalMetadata#earliest}. */
    static Early of(Row row) {
      return new Early(Long.parseLong(row.name()), Long.parseLong(row.value()), row.flag());
    }
  }

  /**
   * A summary of a whole WAL.
   *
   * @param writes the transactions of writers, up to the number that was asked for
   * @param beganInThisProcess whether it is complete, and younger than the server's process
   * @param changes the schema changes and renames
   */
  record History(long writes, boolean beganInThisProcess, long changes) {}

  /**
   * The end of a WAL.
   *
   * @param changes the schema changes and renames after the transaction that was asked for
   * @param idleMillis the age of the last transaction, by the server's clock
   */
  public record Recent(long changes, long idleMillis) {}

  private WalMetadata() {}

  // wal_tables()

  /** Empty if the table, named as the server spells it, is missing or has no WAL. */
  public static Optional<Status> status(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    String query = "SELECT suspended, writerTxn, sequencerTxn FROM wal_tables() WHERE name = ";
    return sql.lookUp(host, query + literal(table), false).rows().stream()
        .findFirst()
        .map(row -> statusOf(table, row));
  }

  /** The status of each table with a WAL. This may be slow, so it has a connection of its own. */
  public static List<Status> statusOfAll(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    String query = "SELECT name, suspended, writerTxn, sequencerTxn FROM wal_tables()";
    return sql.lookUp(host, query, true).rows().stream()
        .map(row -> statusOf((String) row.get(0), row.subList(1, row.size())))
        .toList();
  }

  /** The status of those of the tables that have a WAL. All names are in lower case. */
  public static Map<String, Status> statusOfSome(
      SqlOverHttp sql, Endpoint host, Collection<String> tables)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT name, suspended, writerTxn, sequencerTxn FROM wal_tables() WHERE lower(name) IN (%s)"
            .formatted(tables.stream().map(Sql::literal).collect(Collectors.joining(", ")));
    Map<String, Status> found = new HashMap<>();
    for (List<Object> row : sql.lookUp(host, query, false).rows()) {
      String name = (String) row.get(0);
      found.put(Names.fold(name), statusOf(name, row.subList(1, row.size())));
    }
    return found;
  }

  private static Status statusOf(String table, List<Object> row) {
    return new Status(table, Boolean.TRUE.equals(row.get(0)), (Long) row.get(1), (Long) row.get(2));
  }

  /**
   * Why a table is suspended. The transaction that failed is usually the one after {@code applied}.
   * If it failed before it had changed anything, as in the filter of an UPDATE, the server may
   * count it as applied, and does so a moment before it suspends the table.
   *
   * @param tag the kind of a resource that ran out, such as DISK FULL; or empty
   * @param message empty after a plain SUSPEND WAL
   */
  public record Suspension(long applied, long logged, String tag, String message) {}

  /** Empty if the table, named as the server spells it, is not suspended. */
  public static Optional<Suspension> suspension(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT writerTxn, sequencerTxn, errorTag, errorMessage FROM wal_tables() WHERE suspended"
            + " AND name = ";
    return sql.lookUp(host, query + literal(table), false).rows().stream()
        .findFirst()
        .map(row ->
            new Suspension(
                (Long) row.get(0),
                (Long) row.get(1),
                row.get(2) instanceof String tag ? tag : "",
                row.get(3) instanceof String message ? message : ""));
  }

  /**
   * The transaction at which a table's writer last finished without an error; -1 if unknown. Unlike
   * {@link Status#applied}, it never counts a {@linkplain Suspension failed} one. After a success,
   * the server sets it first.
   */
  public static long lastSucceeded(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    String query = "SELECT table_txn FROM tables() WHERE table_name = " + literal(table);
    try {
      List<List<Object>> rows = sql.lookUp(host, query, false).rows();
      return !rows.isEmpty() && rows.get(0).get(0) instanceof Long last ? last : -1;
    } catch (SqlFailure e) {
      if (e.isPermanent()) {
        return -1;
      }
      throw e;
    }
  }

  /** The {@link Position#logged} of a table; -1 if it has no WAL. */
  public static long logged(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    Optional<Status> status = status(sql, host, table);
    return status.isEmpty() ? -1 : status.get().logged();
  }

  /** The positions of those of the tables that have a WAL. Sends nothing for an empty list. */
  public static Map<String, Position> positions(SqlOverHttp sql, Endpoint host, List<String> tables)
      throws SqlFailure, InterruptedException {
    if (tables.isEmpty()) {
      return Map.of();
    }
    String names = tables.stream().map(Sql::literal).collect(Collectors.joining(" OR name = "));
    String query = "SELECT name, writerTxn, sequencerTxn FROM wal_tables() WHERE name = " + names;
    Map<String, Position> found = new LinkedHashMap<>();
    for (List<Object> row : sql.lookUp(host, query, false).rows()) {
      found.put((String) row.get(0), new Position((Long) row.get(1), (Long) row.get(2)));
    }
    return found;
  }

  /**
   * A part of a union with the columns: name, null, applied, logged.
   *
   * @param lowerCaseNames a list of literals in parentheses
   */
  public static String positionsSql(String lowerCaseNames) {
    return "SELECT name, null, writerTxn, sequencerTxn FROM wal_tables() WHERE lower(name) IN "
        + lowerCaseNames;
  }

  /** A query that has a row only if the table is suspended. */
  public static String suspendedSql(String table) {
    return "SELECT 1 FROM wal_tables() WHERE suspended AND name = " + literal(table);
  }

  /**
   * A question that has a row while a table that meets a condition on its {@link #NAME} has
   * transactions to apply. Put it first. The server opens all tables of a union before it returns a
   * row, and only a scalar subquery runs earlier than that.
   */
  static String isBehind(String condition) {
    return "null,null,false FROM long_sequence(1) WHERE x::timestamp<=(SELECT count()::timestamp"
        + " FROM wal_tables() WHERE writerTxn<sequencerTxn AND "
        + condition
        + ")";
  }

  /**
   * The text after FROM for no rows, which fails its statement while a table has transactions to
   * apply. Put it first in a union, for the reason that {@link #isBehind} gives.
   */
  public static String failsWhileBehindSql(String table) {
    return ("long_sequence(1) WHERE cast(x AS timestamp) <= (SELECT cast(count() AS timestamp) FROM"
            + " wal_tables() WHERE name = %1$s AND cast(0 AS timestamp) > CASE WHEN name = %1$s AND"
            + " writerTxn < sequencerTxn THEN 'the table has pending transactions, so try again'"
            + " ELSE '1970-01-01T00:00:00.000000Z' END)")
        .formatted(literal(table));
  }

  /**
   * A subquery with one row, which fails its statement unless a table has applied a transaction.
   *
   * @param marker the text that the server quotes in its error
   */
  public static String failsUnlessAppliedSql(String table, long transaction, String marker) {
    return "(SELECT 1 FROM %s LIMIT 1)"
        .formatted(failsIf(table, "writerTxn < " + transaction, marker));
  }

  /**
   * A subquery with one row, which fails its statement if a table's WAL goes beyond a transaction.
   * It looks before it returns the row, and again when it is asked for the next. On the left of a
   * cross join, that is after the last row of the right side.
   *
   * @param marker the text that the server quotes in its error
   */
  public static String failsAfterSql(String table, long transaction, String marker) {
    return "(SELECT 1 FROM %1$s UNION ALL SELECT 1 FROM (SELECT count() n FROM %1$s) WHERE n > 1)"
        .formatted(failsIf(table, "sequencerTxn > " + transaction, marker));
  }

  private static String failsIf(String table, String condition, String marker) {
    String isTable = "name = " + literal(table);
    return "wal_tables() WHERE %s AND %s"
        .formatted(isTable, Sql.failsIf(isTable + " AND " + condition, marker));
  }

  /** Whether the server's error names the function behind {@link #POSITIONS}. */
  static boolean isAboutPositions(SqlFailure failure) {
    return String.valueOf(failure.serverMessage()).contains("wal_tables");
  }

  // wal_transactions(), for a table with a known id

  private static String transactions(String table, long id) {
    return "wal_transactions(%s) t%s".formatted(literal(table), id);
  }

  private static String transactions(TableDescription table) {
    return transactions(table.name(), table.id());
  }

  /** The last transaction in a WAL, even if its {@link Position} leaves it out; 0 if none. */
  public static long lastLogged(SqlOverHttp sql, Endpoint host, String table, long id)
      throws SqlFailure, InterruptedException {
    String query = "SELECT max(sequencerTxn) FROM " + transactions(table, id);
    List<List<Object>> rows = sql.lookUp(host, query, true).rows();
    return !rows.isEmpty() && rows.get(0).get(0) instanceof Long last ? last : 0;
  }

  /** The first transaction that a WAL still has. */
  public static OptionalLong firstLogged(SqlOverHttp sql, Endpoint host, String table, long id)
      throws SqlFailure, InterruptedException {
    List<List<Object>> rows = sql.lookUp(host, commitsSql(table, id) + " LIMIT 1", true).rows();
    return rows.isEmpty() ? OptionalLong.empty() : OptionalLong.of((Long) rows.get(0).get(0));
  }

  /** The commit times of those of the transactions that a WAL has, by number. */
  public static Map<Long, Long> commitMicros(
      SqlOverHttp sql, Endpoint host, String table, long id, List<Long> transactions)
      throws SqlFailure, InterruptedException {
    String numbers = transactions.stream().map(String::valueOf).collect(Collectors.joining(","));
    String query = "%s WHERE sequencerTxn IN (%s)".formatted(commitsSql(table, id), numbers);
    Map<Long, Long> times = new HashMap<>();
    for (List<Object> row : sql.lookUp(host, query, true).rows()) {
      times.put((Long) row.get(0), (Long) row.get(1));
    }
    return times;
  }

  private static String commitsSql(String table, long id) {
    return "SELECT sequencerTxn, timestamp::long FROM " + transactions(table, id);
  }

  /**
   * How many schema changes a table has had since the first transaction of another table; -1 if
   * unknown.
   */
  public static long changesSinceCreationOf(
      SqlOverHttp sql, Endpoint host, TableDescription table, TableDescription other)
      throws SqlFailure, InterruptedException {
    List<List<Object>> first =
        sql.lookUp(host, commitsSql(other.name(), other.id()) + " LIMIT 1", true).rows();
    if (first.isEmpty() || (Long) first.get(0).get(0) != 1) {
      return -1;
    }
    String query =
        ("SELECT max(cast(structureVersion AS long)) - max(CASE WHEN timestamp::long < %s THEN"
                + " cast(structureVersion AS long) END) FROM %s")
            .formatted(first.get(0).get(1), transactions(table));
    List<List<Object>> rows = sql.lookUp(host, query, true).rows();
    return !rows.isEmpty() && rows.get(0).get(0) instanceof Long changes ? changes : -1;
  }

  /** Summarizes a WAL that is not empty, and counts its writes up to transaction {@code last}. */
  static History history(SqlOverHttp sql, Endpoint host, TableDescription table, long last)
      throws SqlFailure, InterruptedException {
    String query =
        ("SELECT sum(CASE WHEN walId > 0 AND sequencerTxn <= %s THEN 1 ELSE 0 END),"
                + " min(sequencerTxn) = 1 AND min(timestamp) > pg_postmaster_start_time(),"
                + " max(structureVersion) FROM %s")
            .formatted(last, transactions(table));
    List<Object> row = sql.lookUp(host, query, false).rows().get(0);
    return new History((Long) row.get(0), Boolean.TRUE.equals(row.get(1)), (Long) row.get(2));
  }

  /** Summarizes the end of a WAL that is not empty. */
  public static Recent recent(SqlOverHttp sql, Endpoint host, String table, long id, long after)
      throws SqlFailure, InterruptedException {
    String query =
        ("SELECT coalesce(changes, 0), coalesce((systimestamp()::long - newest) / 1000, 0) FROM"
             + " (SELECT sum(CASE WHEN walId < 0 AND sequencerTxn > %s THEN 1 ELSE 0 END) changes,"
             + " max(timestamp::long) newest FROM %s)")
            .formatted(after, transactions(table, id));
    List<Object> row = sql.lookUp(host, query, false).rows().get(0);
    return new Recent((Long) row.get(0), (Long) row.get(1));
  }

  /** The last transaction that has changed a table's schema or name; 0 if none has. */
  public static long lastChange(SqlOverHttp sql, Endpoint host, String table, long id)
      throws SqlFailure, InterruptedException {
    String query = "SELECT coalesce(max(sequencerTxn), 0L) FROM %s WHERE walId < 0";
    return (Long)
        sql.lookUp(host, query.formatted(transactions(table, id)), false).rows().get(0).get(0);
  }

  /** Whether a write has followed a schema change or a rename, both in the last milliseconds. */
  public static boolean hasWriteAfterChange(
      SqlOverHttp sql, Endpoint host, String table, long id, long millis)
      throws SqlFailure, InterruptedException {
    String query =
        ("SELECT min(CASE WHEN walId < 0 THEN sequencerTxn END), max(CASE WHEN walId > 0 THEN"
                + " sequencerTxn END) FROM %s WHERE (now()::long - timestamp::long) / 1000 <= %s")
            .formatted(transactions(table, id), millis);
    return sql.lookUp(host, query, false).rows().stream()
        .anyMatch(row ->
            row.get(0) instanceof Long change
                && row.get(1) instanceof Long write
                && write > change);
  }

  /** The question for so many {@link Early} transactions. */
  static String earliest(TableDescription table, int count) {
    return "sequencerTxn::string,timestamp::long::string,walId=1 AND rowCount IS NULL FROM(%s LIMIT %s)"
        .formatted(transactions(table), count);
  }

  /** The question for a {@link ChangeCount}. */
  static String countChanges(TableDescription table, long after) {
    return ("max(sequencerTxn)::string,concat(sum((sequencerTxn>%1$s)::int),'/%1$s'),false FROM"
            + " %2$s WHERE walId<0")
        .formatted(after, transactions(table));
  }

  /**
   * A question that has a row, with its flag set, if a WAL has a schema change after a transaction.
   * It is a scalar subquery, which is done with its WAL before the next is opened.
   */
  static String hasChange(TableDescription table, long after) {
    return ("null,null,true FROM long_sequence(1) WHERE x::timestamp<=(SELECT count()::timestamp"
            + " FROM %s WHERE walId<0 AND sequencerTxn>%s)")
        .formatted(transactions(table), after);
  }

  // wal_transactions(), for whichever table has a name

  private static String transactionsByName(String table) {
    return Sql.call("wal_transactions", table);
  }

  /** The query for the last transaction that is on the disk, from QuestDB 10.2 on; or -1. */
  public static String lastDurableSql(String table) {
    return "SELECT localDurableSeqTxn FROM wal_tables() WHERE name = " + literal(table);
  }

  /** The query for the time of the last transaction, in microseconds; 0 if there is none. */
  public static String lastCommitMicros(String table) {
    return "SELECT coalesce(max(cast(timestamp AS long)), 0L) FROM " + transactionsByName(table);
  }

  /** The text after FROM that selects the writers' transactions above {@code after}. */
  public static String writesAfter(String table, long after) {
    return transactionsByName(table) + " WHERE walId > 0 AND sequencerTxn > " + after;
  }

  private static String writesBetween(String table, long after, long last) {
    return writesAfter(table, after) + " AND sequencerTxn <= " + last;
  }

  /** The query for each {@link Write} above {@code after}, up to and including {@code last}. */
  public static String writesSql(String table, long after, long last) {
    return "SELECT sequencerTxn, cast(walId AS long), cast(minTimestamp AS long),"
        + " cast(maxTimestamp AS long), rowCount FROM "
        + writesBetween(table, after, last);
  }

  /** As {@link #writesSql}, for only the distinct values of {@link Write#writer}. */
  public static String writersSql(String table, long after, long last) {
    return "SELECT DISTINCT cast(walId AS long) FROM " + writesBetween(table, after, last);
  }

  /**
   * The query for the distinct ages of the writers' transactions of the last {@code millis}. They
   * are in milliseconds, and rounded down to tenths of a second, which bounds their number.
   */
  public static String writeAgesSql(String table, long millis) {
    String age = "(cast(now() AS long) - cast(timestamp AS long))";
    return "SELECT DISTINCT %1$s / 100000 * 100 FROM %2$s AND %1$s / 1000 < %3$s"
        .formatted(age, writesAfter(table, 0), millis);
  }

  /** The time of the last read that the server remembers of a table with this prefix, or null. */
  public static String lastReadSql(String prefix) {
    return "SELECT max(last_access_timestamp::long) FROM reader_pool() WHERE starts_with(table_name, %s)"
        .formatted(literal(prefix));
  }

  /** The query for the number of the first transaction that a WAL still has. */
  public static String firstLoggedSql(String table) {
    return "SELECT sequencerTxn FROM " + transactionsByName(table) + " LIMIT 1";
  }
}
