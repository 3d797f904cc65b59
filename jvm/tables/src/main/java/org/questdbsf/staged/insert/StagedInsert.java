package org.questdbsf.staged.insert;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOnce;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.LostInsert;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.rows.Numbering;

/**
 * The statement that copies {@link StagedRows} to their table in one transaction.
 *
 * <p>SQL cannot commit a marker with the rows. So a few staged rows serve as <i>witnesses</i>:
 * their copies in the table are counted before the statement, and again if its answer is lost.
 * Another writer may store the same rows, so they count only if they came in one transaction.
 * {@link LostInsert} says when the statement may be sent again.
 *
 * @param witnesses their numbers
 * @param before their copies in the table; negative if the table was suspended
 * @param micros the server's time, from which on only the statement reads the staging table
 */
public record StagedInsert(StagedRows rows, List<Long> witnesses, long before, long micros) {
  /** What has become of a statement whose answer is lost. */
  public enum Result {
    STORED,
    /** It has stored no row, and never will. */
    VOID,
    /** It is over, but the table does not show whether it has stored the rows. */
    ENDED,
    /** It may have stored the rows, or may still do so. */
    OPEN
  }

  private static final int WITNESSES = 8;

  /** After this time without an answer, the outcome is looked up. The statement may go on. */
  private static final int ANSWER_MILLIS = 600_000;

  /** Gives the target the columns that it lacks, and counts the witnesses. */
  public static StagedInsert plan(
      StagingSql db, StagedRows rows, TableDescription staging, String table)
      throws SqlFailure, InterruptedException {
    TableDescription target = db.require(table);
    addMissingColumns(db, staging, target);
    boolean isApplied = db.awaitLogged(target.name());
    target = db.require(table);
    requireSameTypes(staging, target);
    List<Long> attempts = List.copyOf(rows.accepted().keySet());
    Set<Long> chosen = new TreeSet<>();
    for (long i = 0; i < WITNESSES; i++) {
      long attempt = attempts.get((int) (i * attempts.size() / WITNESSES));
      chosen.add(
          StagedRows.number(attempt, i * (rows.accepted().get(attempt) - 1) / (WITNESSES - 1)));
    }
    StagedInsert uncounted = new StagedInsert(rows, List.copyOf(chosen), -1, 0);
    long before = isApplied ? uncounted.copiesIn(db, staging, target) : -1;
    long now = (Long) db.rows("SELECT systimestamp()::long").get(0).get(0);
    return new StagedInsert(rows, uncounted.witnesses, before, now);
  }

  /** Of such a statement, only one that has not begun can be judged. */
  public static StagedInsert withoutWitnesses(StagedRows rows) {
    return new StagedInsert(rows, List.of(), -1, 0);
  }

  /** Takes the server's time after a later read of the staging table. */
  public StagedInsert sentAfter(long laterMicros) {
    return new StagedInsert(rows, witnesses, before, laterMicros);
  }

  /** Returns whether the target has lacked a staged column. */
  public static boolean addMissingColumns(
      StagingSql db, TableDescription staging, TableDescription target)
      throws SqlFailure, InterruptedException {
    List<String> missing =
        StagedRows.columns(staging).stream()
            .filter(name -> target.columnType(name).isEmpty())
            .toList();
    for (String column : missing) {
      db.addColumn(target.name(), column, staging.columns().get(column));
    }
    return !missing.isEmpty();
  }

  /** The server would cast values without a check. */
  public static void requireSameTypes(TableDescription staging, TableDescription target) {
    for (String column : StagedRows.columns(staging)) {
      String staged = staging.columns().get(column);
      String now = target.columnType(column).orElse(staged);
      boolean areTexts = Set.of("STRING", "VARCHAR", "SYMBOL").containsAll(List.of(staged, now));
      if (!areTexts && !now.equals(staged)) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            "Column '%s' of table '%s' has changed from %s to %s during the write. No row was stored. Run the write again, or restart the stream."
                .formatted(column, target.name(), staged, now));
      }
    }
  }

  /** Sends the statement once. */
  public void send(StagingSql db, ConnectSettings settings, TableDescription staging, String table)
      throws SqlFailure, SqlOnce.SentFailure, InterruptedException {
    List<String> columns = StagedRows.columns(staging).stream().map(Sql::identifier).toList();
    String insert =
        "INSERT ATOMIC INTO %s (%s) SELECT s.%s FROM %s%s"
            .formatted(
                identifier(table),
                String.join(", ", columns),
                String.join(", s.", columns),
                db.joinThatFailsDuringReplay(staging.name()),
                rows.from(staging, "true"));
    new SqlOnce(db.sql(), db.host(), settings, ANSWER_MILLIS).run(insert);
  }

  private String witnessRows(TableDescription staging) {
    String numbers =
        witnesses.stream().map(number -> number + "L").collect(Collectors.joining(","));
    return statement("(SELECT * FROM %s WHERE %s IN (", staging.name(), Numbering.COLUMN)
        + numbers
        + ")) s";
  }

  /** How many rows of a table equal a witness. */
  private long copiesIn(StagingSql db, TableDescription staging, TableDescription table)
      throws SqlFailure, InterruptedException {
    String time = identifier(staging.designated().orElseThrow());
    List<TimeRanges> moments = new ArrayList<>();
    for (List<Object> row :
        db.readAfterReplay(
            "SELECT cast(%s AS long) FROM %s".formatted(time, witnessRows(staging)))) {
      moments.add(
          TimeRanges.of(
              TimeRanges.time((Long) row.get(0), staging),
              TimeRanges.time((Long) row.get(0) + 1, staging)));
    }
    TimeRanges times = TimeRanges.union(moments);
    var matches = new RowMatches(db, rows, staging, table, times, true, List.of(), 0);
    return moments.isEmpty()
        ? -1
        : matches.sum("m", witnessRows(staging), times, values(staging, table));
  }

  /** The columns that both tables have, apart from the designated timestamp. */
  private static List<String> values(TableDescription staging, TableDescription target) {
    return StagedRows.columns(staging).stream()
        .filter(name -> target.columnType(name).isPresent())
        .filter(name -> !name.equals(staging.designated().orElseThrow()))
        .toList();
  }

  private boolean hasAllRows(StagingSql db, TableDescription staging, TableDescription target)
      throws SqlFailure, InterruptedException {
    TimeRanges times = TimeRanges.of(StagedRows.timesIn(db, staging));
    long count = db.counts().countVisibleNow(target, times);
    var matches = RowMatches.of(db, rows, staging, target, times, count, /* hasOwnTimes= */ true);
    return matches.count(values(staging, target), 0) == matches.rows();
  }

  /**
   * Waits for the statement's end, and judges it. A fence must have stopped it from beginning.
   *
   * @param stagingName the staging table's name now; null if it is missing
   * @param count of the table, from just before the statement
   */
  public Result outcome(StagingSql db, String stagingName, String target, StatementCount count)
      throws SqlFailure, InterruptedException {
    LostInsert lost = new LostInsert(db, rows.stem(), micros);
    if (lost.hasNotBegun()) {
      return Result.VOID;
    }
    TableDescription staging = StagedRows.find(db, stagingName).orElse(null);
    String table = db.find(target).map(TableDescription::name).orElse(null);
    if (table == null) {
      return Result.ENDED; // it cannot reach a later table of that name
    }
    if (staging == null || before < 0 || !db.awaitLogged(table)) {
      return lost.wasEndedByRestart() ? Result.ENDED : Result.OPEN;
    }
    boolean isOver = lost.wasEndedByRestart(); // first, so that the rows cannot arrive in between
    if (lost.awaitRows(table, () -> hasArrived(db, staging, table))) {
      return hasTransactionOfItsSize(db, table, count, staging) ? Result.STORED : Result.OPEN;
    } else if (!isOver) {
      return Result.OPEN;
    }
    return db.require(table).ttl().isEmpty() && isUntouched(db, Names.fold(table), count)
        ? Result.VOID
        : Result.ENDED;
  }

  /** Whether it is the same table, and no row can have been removed from it since a count. */
  private static boolean isUntouched(StagingSql db, String table, StatementCount since)
      throws SqlFailure, InterruptedException {
    StatementCount now = StatementCount.of(db.sql(), db.host(), List.of(table)).get(table);
    return now != null
        && now.tableId() == since.tableId()
        && !now.mayShowRemoval(db.sql(), db.host(), table, since, Long.MAX_VALUE);
  }

  private boolean hasArrived(StagingSql db, TableDescription staging, String table)
      throws SqlFailure, InterruptedException {
    db.awaitLogged(table);
    TableDescription target = db.require(table); // with the columns that its log has added
    long rise = copiesIn(db, staging, target) - before;
    return rise > 0 && hasAllRows(db, staging, target) && rise >= copiesAmongAccepted(db, staging);
  }

  /** Tells the statement from a feed of the same rows, in case it has failed on the server. */
  private boolean hasTransactionOfItsSize(
      StagingSql db, String table, StatementCount count, TableDescription staging)
      throws SqlFailure, InterruptedException {
    if (db.transactionCount(table) == count.logged() + 1) {
      return true;
    }
    return db.counts()
            .countFrom(
                "tables() WHERE table_name = %s AND wal_tx_size_max >= %s"
                    .formatted(
                        Sql.literal(table), db.counts().countFrom(rows.from(staging, "true"))))
        > 0;
  }

  private long copiesAmongAccepted(StagingSql db, TableDescription staging)
      throws SqlFailure, InterruptedException {
    String hash = Checksums.hash(staging, StagedRows.columns(staging));
    return db.counts()
        .countFrom(
            "(SELECT %1$s h FROM %2$s) t JOIN (SELECT DISTINCT %1$s h FROM %3$s) w ON t.h = w.h"
                .formatted(hash, rows.from(staging, "true"), witnessRows(staging)));
  }

  /**
   * The stored form: the staging table, the accepted and the repeated attempts, the witnesses,
   * their copies and the time.
   */
  public String text() {
    return String.join(
        " ",
        rows.stem(),
        text(rows.accepted().keySet()),
        text(rows.repeated()),
        text(Set.copyOf(witnesses)),
        Long.toString(before),
        Long.toString(micros));
  }

  private static String text(Set<Long> numbers) {
    return StagedRows.ranges(numbers).stream()
        .map(range -> range[0] + "-" + range[1])
        .collect(Collectors.joining(","));
  }

  /** The result does not know how many rows each attempt has sent. */
  public static StagedInsert parse(String text) {
    String[] words = text.split(" ", -1);
    SortedMap<Long, Long> accepted = new TreeMap<>();
    numbers(words[1]).forEach(attempt -> accepted.put(attempt, 0L));
    StagedRows rows = new StagedRows(words[0], accepted, 0, Set.copyOf(numbers(words[2])));
    return new StagedInsert(
        rows, numbers(words[3]), Long.parseLong(words[4]), Long.parseLong(words[5]));
  }

  private static List<Long> numbers(String text) {
    return Stream.of(text.split(","))
        .filter(range -> !range.isEmpty())
        .map(range -> range.split("-"))
        .flatMap(ends ->
            LongStream.rangeClosed(Long.parseLong(ends[0]), Long.parseLong(ends[1])).boxed())
        .toList();
  }
}
