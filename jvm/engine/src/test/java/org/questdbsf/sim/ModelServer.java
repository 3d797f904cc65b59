package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.questdbsf.sim.History.Step;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.testserver.Release;

/** The tables of a model of QuestDB. {@link ModelConnection} and {@link ModelSql} serve them. */
final class ModelServer {
  /** Something that has reached the server, for {@link RealReplay}. */
  sealed interface Input {}

  /** A statement that has changed something. */
  record Statement(String sql) implements Input {}

  /**
   * A message on a connection.
   *
   * @param outcome the transaction of its rows; or {@link #UNNAMED} or {@link #REFUSED}
   */
  record Message(int connection, byte[] bytes, long outcome) implements Input {
    static final long UNNAMED = 0;
    static final long REFUSED = -1;
  }

  /** A dropped table stays in the listing for this long. */
  private static final long GHOST_NANOS = 20 * Scheduler.MILLI;

  final Scheduler time;
  final Release release;
  final Oracle oracle;
  final List<Input> inputs = new ArrayList<>();
  long busyUntil;
  boolean commitsEarly;
  String nextRefusal; // null for none
  int failsAfterTables; // an error ends the next deferred commit after so many; 0 for none

  private final int prior;
  private final Map<String, ModelTable> byName = new TreeMap<>();
  private int made; // tables, connections and new names are numbered alike

  ModelServer(Scheduler time, History history, Oracle oracle) {
    this.time = time;
    this.release = history.release();
    this.prior = history.prior();
    this.oracle = oracle;
  }

  int nextNumber() {
    return ++made;
  }

  /** The table of this name, or null. */
  ModelTable table(String name) {
    ModelTable table = byName.get(name);
    return table == null || table.droppedAt >= 0 ? null : table;
  }

  List<ModelTable> tables() {
    return byName.values().stream().filter(table -> table.droppedAt < 0).toList();
  }

  /** The tables that SQL lists. */
  Stream<ModelTable> listed() {
    return byName.values().stream()
        .filter(table -> table.droppedAt < 0 || time.now() - table.droppedAt < GHOST_NANOS);
  }

  ModelTable create(String name, Map<String, String> types, List<String> keys, boolean byFrame) {
    int past = time.now() == 0 && !byFrame ? prior : 0;
    var table = new ModelTable(time, nextNumber(), name, types, keys, past, byFrame);
    byName.put(name, table);
    oracle.created(table);
    return table;
  }

  /** Runs a step of an administrator. One that a real server would refuse does nothing. */
  void administer(Step step, String name) {
    ModelTable table = table(name);
    if (step.verb() == Verb.CREATE && table == null) {
      Map<String, String> types = new LinkedHashMap<>();
      Stream.of("n LONG", "s SYMBOL", "v DOUBLE", "ts TIMESTAMP")
          .forEach(column -> types.put(column.split(" ", -1)[0], column.split(" ", -1)[1]));
      List<String> keys = keys(step.word(1), "ts");
      create(name, types, keys, false);
      String columns = "(n LONG, s SYMBOL, v DOUBLE, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY";
      String dedup = keys.isEmpty() ? "" : " DEDUP UPSERT KEYS(" + String.join(",", keys) + ")";
      inputs.add(new Statement("CREATE TABLE " + name + columns + " WAL" + dedup));
    } else if (step.verb() != Verb.CREATE && table != null) {
      String sql = change(step, table);
      if (sql != null) {
        inputs.add(new Statement(sql.replace("$", name)));
      }
    }
  }

  private static List<String> keys(String which, String designated) {
    return switch (which) {
      case "full" -> List.of(designated, "n");
      case "narrow" -> List.of(designated);
      default -> List.of();
    };
  }

  /** Returns the statement that has this effect, with $ for the table; or null if there is none. */
  private String change(Step step, ModelTable table) {
    switch (step.verb()) {
      case DROP -> {
        table.droppedAt = time.now();
        oracle.replaced(table);
        return "DROP TABLE $";
      }
      case RENAME -> {
        byName.remove(table.name);
        table.rename(table.name + "_" + nextNumber());
        byName.put(table.name, table);
        oracle.replaced(table);
        return "RENAME TABLE $ TO " + table.name;
      }
      case KEYS -> {
        List<String> keys = keys(step.word(1), table.designated);
        table.change(columns -> {}, keys, null);
        return keys.isEmpty()
            ? "ALTER TABLE $ DEDUP DISABLE"
            : "ALTER TABLE $ DEDUP ENABLE UPSERT KEYS(" + String.join(",", keys) + ")";
      }
      case SUSPEND, RESUME -> table.suspend(step.verb() == Verb.SUSPEND);
      case LAG -> {
        table.applied();
        table.lagUntil = time.now() + step.nanos(1);
      }
      default -> {
        return changeColumn(step.verb(), table, step.word(1));
      }
    }
    return null; // when a log is applied does not change its rows
  }

  private String changeColumn(Verb verb, ModelTable table, String name) {
    ModelTable.Column column = table.schema().columns().get(name);
    List<String> keys = table.schema().keys();
    if ((column == null) != (verb == Verb.ADD_COLUMN)) {
      return null;
    } else if (verb == Verb.ADD_COLUMN) {
      table.addColumn(name, "FLOAT", null);
      return "ALTER TABLE $ ADD COLUMN " + name + " FLOAT";
    } else if (verb == Verb.RETYPE) {
      String type = column.type().equals("FLOAT") ? "DOUBLE" : "FLOAT";
      table.retype(name, type);
      return "ALTER TABLE $ ALTER COLUMN " + name + " TYPE " + type;
    } else if (verb == Verb.DROP_COLUMN) {
      table.change(columns -> columns.remove(name), keys, null);
      return "ALTER TABLE $ DROP COLUMN " + name;
    }
    String other = name + nextNumber();
    table.change(columns -> columns.put(other, columns.remove(name)), keys, null);
    return "ALTER TABLE $ RENAME COLUMN " + name + " TO " + other;
  }
}
