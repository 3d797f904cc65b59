package org.questdbsf.sim;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlFailures;
import org.questdbsf.net.sql.SqlResult;

/** Answers the statements that the product sends about tables. Any other is a fault of the test. */
final class ModelSql {
  private static final Pattern QUOTED = Pattern.compile("[\"']([^\"']*)[\"']");
  private static final Pattern DEFINITION = Pattern.compile("\"(\\w+)\" (\\w+)");
  private static final Pattern AFTER = Pattern.compile("sequencerTxn>(\\d+)");
  private static final SqlResult DONE = new SqlResult(List.of(), List.of(), List.of());

  /** The columns that the last statement has listed. */
  final Map<ModelTable, ModelTable.Schema> described = new LinkedHashMap<>();

  private final ModelServer server;

  ModelSql(ModelServer server) {
    this.server = server;
  }

  SqlResult run(String sql) throws SqlFailure {
    described.clear();
    if (sql.startsWith("CREATE TABLE IF NOT EXISTS")) {
      create(sql);
      return DONE;
    } else if (sql.startsWith("ALTER TABLE")) {
      alter(sql);
      return DONE;
    } else if (sql.startsWith("SHOW CREATE TABLE")) {
      named(sql, 0);
      return new SqlResult(List.of("ddl"), List.of("VARCHAR"), List.of(List.of("CREATE TABLE")));
    } else if (sql.endsWith("WHERE table_type = 'L'")) {
      return new SqlResult(List.of(), List.of(), List.of()); // the model has no live views
    }
    if (sql.contains("max(sequencerTxn)") && sql.split("wal_transactions", -1).length > 2) {
      throw new AssertionError("a server confuses the logs that are open together in " + sql);
    }
    List<List<Object>> rows = new ArrayList<>();
    for (String part : sql.split(" UNION ALL ", -1)) {
      int comma = part.indexOf(',');
      long index = Long.parseLong(part.substring("SELECT ".length(), comma));
      answer(part.substring(comma + 1), (a, b, c) -> rows.add(Arrays.asList(index, a, b, c)));
    }
    return new SqlResult(List.of(), List.of(), rows);
  }

  private interface Answer {
    void add(String name, String value, boolean flag);
  }

  private void answer(String question, Answer rows) throws SqlFailure {
    List<ModelTable> scope =
        server.listed().filter(table -> question.contains("'" + table.name + "'")).toList();
    if (question.startsWith("build()")) {
      String version =
          switch (server.release) {
            case V10_0 -> "10.0.0";
            case V10_1 -> "10.1.0";
            case V10_2 -> "10.2.0";
          };
      rows.add("Build Information: QuestDB " + version, null, false);
    } else if (question.contains(" FROM tables()")) {
      scope.forEach(table -> rows.add(table.name, entry(table), table.isSuspended()));
    } else if (question.contains("writerTxn<sequencerTxn")) {
      if (scope.stream().anyMatch(table -> table.applied() < table.listed())) {
        rows.add(null, null, false);
      }
    } else if (question.contains(" FROM wal_tables()")) {
      scope.forEach(table -> rows.add(table.name, table.applied() + "/" + table.listed(), false));
    } else if (question.contains("questdb_columns()")) {
      scope.forEach(table -> rows.add(table.name, checksum(table.appliedSchema()), false));
    } else if (question.contains("table_columns(")) {
      ModelTable table = named(question, question.indexOf("FROM"));
      ModelTable.Schema schema = table.appliedSchema();
      described.put(table, schema);
      schema
          .columns()
          .forEach((name, it) -> rows.add(name, it.type(), schema.keys().contains(name)));
    } else if (question.contains("wal_transactions(")) {
      long[] changes = named(question, question.indexOf("wal_transactions(")).changes();
      long after = Long.parseLong(first(AFTER, question, 0));
      long count = Arrays.stream(changes).filter(change -> change > after).count();
      boolean any = changes.length > 0;
      if (question.startsWith("max(")) {
        rows.add(any ? "" + changes[changes.length - 1] : null, count + "/" + after, false);
      } else if (count > 0) {
        rows.add(null, null, true);
      }
    } else if (question.contains("table_partitions(")) {
      named(question, question.indexOf("FROM")); // none is read-only
    } else {
      throw new AssertionError("the model does not know the question " + question);
    }
  }

  private static String entry(ModelTable table) {
    boolean dedup = !table.appliedSchema().keys().isEmpty();
    return table.id
        + "/"
        + table.directory
        + "/T/DAY/true/0/HOUR/"
        + table.designated
        + "/"
        + dedup;
  }

  private static String checksum(ModelTable.Schema schema) {
    long sum = 0;
    for (Map.Entry<String, ModelTable.Column> column : schema.columns().entrySet()) {
      byte[] text =
          (column.getKey() + ":" + column.getValue().type()).getBytes(StandardCharsets.UTF_8);
      try {
        sum +=
            new BigInteger(1, MessageDigest.getInstance("SHA-256").digest(text), 0, 6).longValue();
      } catch (NoSuchAlgorithmException e) {
        throw new AssertionError(e);
      }
    }
    return Long.toString(sum);
  }

  private static String first(Pattern pattern, String sql, int from) {
    Matcher found = pattern.matcher(sql);
    if (!found.find(from)) {
      throw new AssertionError("the model cannot read " + sql);
    }
    return found.group(1);
  }

  private ModelTable named(String sql, int from) throws SqlFailure {
    String name = first(QUOTED, sql, from);
    if (server.table(name) == null) {
      throw SqlFailures.refused("table does not exist [table=" + name + "]");
    }
    return server.table(name);
  }

  private static List<String> keys(String sql) {
    int at = sql.indexOf("KEYS");
    return at < 0
        ? List.of()
        : QUOTED.matcher(sql.substring(at)).results().map(key -> key.group(1)).toList();
  }

  private void create(String sql) {
    String name = first(QUOTED, sql, 0);
    if (server.table(name) == null) {
      Map<String, String> types = new LinkedHashMap<>();
      DEFINITION.matcher(sql).results().forEach(found -> types.put(found.group(1), found.group(2)));
      types.put("ts", types.remove("ts"));
      server.create(name, types, keys(sql), false);
      server.inputs.add(new ModelServer.Statement(sql));
    }
  }

  private void addColumn(ModelTable table, String sql) throws SqlFailure {
    String name = first(QUOTED, sql, sql.indexOf("EXISTS"));
    String type = sql.substring(sql.lastIndexOf(' ') + 1);
    ModelTable.Column column = table.schema().columns().get(name);
    if (column == null) {
      table.addColumn(name, type, null);
    } else if (!column.type().equals(type)) {
      throw SqlFailures.refused("column already exists with a different column type");
    }
    server.inputs.add(new ModelServer.Statement(sql));
  }

  private void alter(String sql) throws SqlFailure {
    ModelTable table = named(sql, 0);
    if (sql.contains("ADD COLUMN IF NOT EXISTS")) {
      addColumn(table, sql);
      return;
    } else if (!sql.contains("DEDUP ENABLE")) {
      throw new AssertionError("the model does not know the statement " + sql);
    } else if (!table.schema().columns().keySet().containsAll(keys(sql))) {
      throw SqlFailures.refused("deduplicate key column not found");
    }
    table.change(columns -> {}, keys(sql), null);
    server.inputs.add(new ModelServer.Statement(sql));
  }
}
