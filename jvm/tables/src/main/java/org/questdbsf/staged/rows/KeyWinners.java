package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Obstacle;

/**
 * Decides in the staging table which of several rows with equal deduplication keys the target will
 * keep: the last that a task has sent, or the first with SKIP KEYS.
 *
 * <p>The target would keep the one that is inserted last, but the staging table has its rows in any
 * order. A sort within the insert needs memory for all rows, which a server may deny when the old
 * rows are gone already. So the losing rows get the values of the winning one beforehand, slice by
 * slice. The order of the insert then makes no difference. This is idempotent, and changes no
 * count.
 *
 * @param table the table that the rows go to
 * @param staging has the column {@link Numbering#COLUMN} among its keys
 */
public record KeyWinners(
    StagingSql db, TableDescription table, TableDescription staging, NewRows rows) {
  /** A slice that the server rejects is split by so many hex digits of a hash of its keys. */
  private static final int MAX_DIGITS = 2;

  /** Resolves the rows of a dead write, whose release may have left that to its insert. */
  public static void resolveLeftover(StagingSql db, TableDescription table, NewRows rows)
      throws SqlFailure, InterruptedException {
    TableDescription staging = db.findAfterReplay(rows.staging()).orElse(null);
    // Keys that the table got after that write must not change the only copy of its rows. A
    // staging table cannot show whether its target had the timestamp alone as its key, or none.
    Set<String> keys = new HashSet<>(table.dedupKeys());
    keys.add(Numbering.COLUMN);
    if (staging == null || keys.size() <= 2 || !keys.equals(Set.copyOf(staging.dedupKeys()))) {
      return;
    }
    boolean keepsFirst =
        ServerTables.skipsKeys(ServerTables.definition(db.sql(), db.host(), table.name()));
    new KeyWinners(db, table, staging, rows).resolve(TimeRanges.all(), keepsFirst);
  }

  /** Resolves the rows of these times. */
  void resolve(TimeRanges times, boolean keepsFirst) throws SqlFailure, InterruptedException {
    if (keepsFirst) { // the staging table has the target's mode, and would skip the new values
      db.runRepeatable(
          statement("ALTER TABLE %s DEDUP ENABLE UPSERT KEYS", staging.name())
              + "(%s)".formatted(list(staging.dedupKeys(), Sql::identifier)));
    }
    KeyCover keys = new KeyCover(db, table, staging, rows);
    long count = db.counts().count(staging, times);
    for (TimeRanges slice : db.counts().slices(staging, times, count, KeyCover.SLICE_ROWS)) {
      if (keys.mayRepeatIn(slice)) {
        copyWinners(slice, keepsFirst, /* hashPrefix= */ "");
      }
    }
    if (db.counts().count(staging, times) != count) {
      throw Obstacle.of("the server did not merge the staged rows with equal keys (see its log)");
    }
  }

  private void copyWinners(TimeRanges slice, boolean keepsFirst, String hashPrefix)
      throws SqlFailure, InterruptedException {
    try {
      String insert = insertSql(slice, keepsFirst, hashPrefix);
      try {
        db.runAfterReplay(insert);
      } catch (SqlFailure e) {
        if (!e.mayHaveRun()) {
          throw e;
        }
        db.awaitInsertsFrom(staging.name());
        db.runAfterReplay(insert);
      }
    } catch (SqlFailure e) {
      if (e.serverMessage() == null || e.isDenied() || hashPrefix.length() == MAX_DIGITS) {
        throw e;
      }
      for (char digit : "0123456789abcdef".toCharArray()) { // as when memory is short
        copyWinners(slice, keepsFirst, hashPrefix + digit);
      }
    }
  }

  /** Upserts each winner under the numbers of its losers. */
  private String insertSql(TimeRanges slice, boolean keepsFirst, String hashPrefix) {
    String staged = "(SELECT * FROM %s) s".formatted(rows.stagingFromClause(table, slice));
    String number = "s." + Numbering.COLUMN;
    String ranked =
        hashPrefix.isEmpty()
            ? "(SELECT %1$s _staged_loser, %2$s(%1$s) OVER (PARTITION BY %3$s) _staged_winner FROM %4$s)"
                .formatted(
                    number,
                    keepsFirst ? "min" : "max",
                    list(table.dedupKeys(), NewRows::columnSql),
                    staged)
            : "(SELECT n _staged_loser, %s(n) OVER (PARTITION BY h) _staged_winner FROM (SELECT %s n, %s h FROM %s) WHERE starts_with(h, '%s'))"
                .formatted(
                    keepsFirst ? "min" : "max",
                    number,
                    Checksums.hash(staging, table.dedupKeys()),
                    staged,
                    hashPrefix);
    List<String> values =
        staging.columns().keySet().stream().filter(name -> !name.equals(Numbering.COLUMN)).toList();
    return ("INSERT ATOMIC INTO %s (%s,%s) SELECT %s, l._staged_loser FROM %s JOIN (SELECT * FROM"
            + " %s WHERE _staged_loser != _staged_winner) l ON %s = l._staged_winner")
        .formatted(
            identifier(staging.name()),
            list(values, Sql::identifier),
            Numbering.COLUMN,
            list(values, NewRows::columnSql),
            staged,
            ranked,
            number);
  }

  private static String list(List<String> columns, UnaryOperator<String> asSql) {
    return columns.stream().map(asSql).collect(Collectors.joining(","));
  }
}
