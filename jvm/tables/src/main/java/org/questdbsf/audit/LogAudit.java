package org.questdbsf.audit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Login;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * Asks one server whether it still has the transactions of some marks. Each statement has a
 * connection of its own, so that no lookup of a micro-batch waits behind it. Blocking.
 *
 * <p>If a mark's table is there, its log decides. The mark is lost if the log ends before it, or
 * has another transaction under its number. A log that begins after it was purged.
 *
 * <p>If the table is not there, somebody has dropped or replaced it, which is no alarm, or the
 * server has gone back to a time before the table. Three things show the latter: another data
 * directory, the table's id on another table, or its name on a table with a lower id. A server only
 * ever counts its ids up.
 */
public final class LogAudit {
  /** For so long, a missing table may come back with an id that reveals a restore. */
  private static final long MISSING_MILLIS = TimeUnit.DAYS.toMillis(7);

  /**
   * What has become of the marks. A mark in no group is undecided.
   *
   * @param confirmed each with its time in the log
   * @param obsolete of tables that were dropped, renamed or replaced on purpose
   */
  public record Result(Map<Mark, Mark> confirmed, Set<Mark> lost, Set<Mark> obsolete) {
    public Result() {
      this(new HashMap<>(), new HashSet<>(), new HashSet<>());
    }

    public boolean isUndecided(Mark mark) {
      return !confirmed.containsKey(mark) && !lost.contains(mark) && !obsolete.contains(mark);
    }
  }

  private record Listed(
      String name, long id, String directory, boolean hasLog, boolean suspended) {}

  private final SqlOverHttp sql;
  private final Endpoint host;

  public LogAudit(SqlOverHttp sql, Endpoint host) {
    this.sql = sql;
    this.host = host;
  }

  /** Runs several of the following on one connection, for which the streams take turns. */
  public <T> T inTurn(SqlOverHttp.Statements<T> questions) throws SqlFailure, InterruptedException {
    return sql.exclusivelyAside(host, questions);
  }

  /** Asks which database the server has, and what its clock shows. */
  public Mark.Identity identify() throws SqlFailure, InterruptedException {
    long asked = sql.context().clock().epochMillis();
    List<Object> row;
    try {
      row = ask("SELECT systimestamp()::long, current_data_id()").get(0);
    } catch (SqlFailure e) {
      if (!e.isStatementError() && !e.isDenied()) {
        throw e;
      }
      row = ask("SELECT systimestamp()::long, null").get(0);
    }
    return new Mark.Identity((String) row.get(1), (Long) row.get(0) / 1000 - asked);
  }

  /** The names of the marks' tables that are suspended. It reads no log. */
  public Set<String> suspended(List<Mark> marks) throws SqlFailure, InterruptedException {
    return suspended(marks, list(marks));
  }

  private static Set<String> suspended(List<Mark> marks, List<Listed> tables) {
    return tables.stream()
        .filter(table -> table.suspended && marks.stream().anyMatch(mark -> is(table, mark)))
        .map(Listed::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Adds its findings to {@code result}. Returns those of the {@code newest} that are suspended.
   */
  public Set<String> judge(List<Mark> marks, List<Mark> newest, Mark.Identity server, Result result)
      throws SqlFailure, InterruptedException {
    List<Listed> tables = list(marks);
    Map<Listed, List<Mark>> byTable = new HashMap<>();
    for (Mark mark : marks) {
      Listed own = tables.stream().filter(table -> is(table, mark)).findAny().orElse(null);
      if (own == null) {
        judgeAbsent(mark, tables, server, result);
      } else if (own.hasLog) {
        byTable.computeIfAbsent(own, table -> new ArrayList<>()).add(mark);
      } else {
        result.obsolete().add(mark);
      }
    }
    for (Map.Entry<Listed, List<Mark>> one : byTable.entrySet()) {
      judgeByLog(one.getKey(), one.getValue(), server, result);
    }
    return suspended(newest, tables);
  }

  private static boolean is(Listed table, Mark mark) {
    return table.id == mark.tableId()
        && table.directory.equals(mark.directory())
        && Names.fold(table.name).equals(Names.fold(mark.table()));
  }

  private void judgeAbsent(Mark mark, List<Listed> tables, Mark.Identity server, Result result) {
    Listed withId = tables.stream().filter(one -> one.id == mark.tableId()).findAny().orElse(null);
    Listed withName =
        tables.stream()
            .filter(one -> Names.fold(one.name).equals(Names.fold(mark.table())))
            .findAny()
            .orElse(null);
    boolean renamed = withId != null && withId.directory.equals(mark.directory());
    boolean wentBack =
        !renamed && (withId != null || withName != null && withName.id < mark.tableId());
    if (wentBack || mark.isOfAnotherDatabase(server)) {
      result.lost().add(mark);
    } else if (renamed
        || withName != null
        || sql.context().clock().epochMillis() - mark.atMillis() > MISSING_MILLIS) {
      result.obsolete().add(mark);
    }
  }

  /** Reads one log with each statement, because a server confuses those that are open together. */
  private void judgeByLog(Listed table, List<Mark> marks, Mark.Identity server, Result result)
      throws SqlFailure, InterruptedException {
    List<Long> numbers = marks.stream().map(Mark::transaction).toList();
    Map<Long, Long> times = WalMetadata.commitMicros(sql, host, table.name, table.id, numbers);
    long first = 0;
    if (marks.stream().anyMatch(mark -> !times.containsKey(mark.transaction()))) {
      OptionalLong start = WalMetadata.firstLogged(sql, host, table.name, table.id);
      first = start.isEmpty() ? WalMetadata.logged(sql, host, table.name) + 1 : start.getAsLong();
    }
    for (Mark mark : marks) {
      Long micros = times.get(mark.transaction());
      if (micros != null && mark.matches(micros, server)) {
        result.confirmed().put(mark, mark.confirmed(micros, server));
      } else if (mark.transaction() >= first || mark.isOfAnotherDatabase(server)) {
        result.lost().add(mark);
      }
    }
  }

  private List<Listed> list(List<Mark> marks) throws SqlFailure, InterruptedException {
    String ids =
        marks.stream().map(mark -> "" + mark.tableId()).distinct().collect(Collectors.joining(","));
    String names =
        marks.stream()
            .map(mark -> Sql.literal(mark.table()))
            .distinct()
            .collect(Collectors.joining(","));
    return ask(
            "SELECT table_name, id, directoryName, walEnabled, table_suspended FROM tables()"
                + " WHERE id IN (%s) OR table_name IN (%s)".formatted(ids, names))
        .stream()
        .map(row ->
            new Listed(
                (String) row.get(0),
                (Long) row.get(1),
                (String) row.get(2),
                Boolean.TRUE.equals(row.get(3)),
                Boolean.TRUE.equals(row.get(4))))
        .toList();
  }

  private List<List<Object>> ask(String statement) throws SqlFailure, InterruptedException {
    return sql.lookUp(host, statement, true).rows();
  }

  public boolean awaitsRotation() {
    return Login.sqlAwaitsRotation(sql.server(), host, sql.path());
  }
}
