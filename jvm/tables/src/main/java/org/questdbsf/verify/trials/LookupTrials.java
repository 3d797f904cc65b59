package org.questdbsf.verify.trials;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.questdbsf.metadata.ServerLimits;
import org.questdbsf.metadata.ServerSettings;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableColumns;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** What a server says of its tables and settings, and with which errors it rejects SQL. */
final class LookupTrials {
  private LookupTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "lookups",
            "table metadata is correct, and its checksum shows a schema change",
            "all writes, because their rows are checked against this metadata",
            LookupTrials::lookups),
        new Trial(
            "sql-errors",
            "the connector recognizes the server's SQL errors",
            "create_table=on, the catalog, and unmonitored jobs, because a write may wait"
                + " instead of failing",
            LookupTrials::errors),
        new Trial(
            "long-statements",
            "a statement that is too long for a URL runs on the read connection",
            "very wide tables, and long values of the option query",
            LookupTrials::longStatements),
        new Trial(
            "limits",
            "the server reports its limits of connections, writers and uncommitted rows",
            "the default of max_connections; set it below the server's limit, and keep"
                + " qwp.max.uncommitted.rows at its default",
            LookupTrials::limits));
  }

  static void sql(Sandbox box) throws SqlFailure, InterruptedException {
    Expect.equal("the tables with a new prefix", List.of(), box.tables().list());
    Expect.that(
        box.db().find(box.tables().prefix() + "missing").isEmpty(),
        "no table of a new name",
        "a table");
  }

  /** Looks tables up as a sender does that has old rows for them. */
  static TableCache.Lookup lookUp(Sandbox box, long since, String... tables)
      throws SqlFailure, InterruptedException {
    long runBegan = since - TimeUnit.MINUTES.toNanos(1);
    var need =
        new TableCache.Need(
            TableCache.Purpose.FRAME, since, runBegan, Set.of(), Set.of(tables), false);
    return TableCache.of(box.sql(), box.host()).lookUp(List.of(tables), need);
  }

  private static void lookups(Sandbox box) throws SqlFailure, InterruptedException {
    box.refusals().countLookups();
    String keyed = box.tableWith(Tick.ofDays(0, 0, 1), "k");
    String other = box.create(Tick.table(box.name("other")));
    TableCache.Lookup both = lookUp(box, box.db().clock().nanoTime(), keyed, other);
    TableState state = both.tables().get(keyed).orThrow();
    TableDescription table = state.table();
    Expect.equal("the table's kind", TableDescription.Kind.TABLE, table.kind());
    Expect.equal("the columns", "{ts=TIMESTAMP, k=SYMBOL, v=LONG}", table.columns().toString());
    Expect.equal("the designated timestamp", "ts", table.designated().orElse(null));
    Expect.equal("the deduplication keys", List.of("ts", "k"), table.dedupKeys());
    Expect.equal(
        "the deduplication keys of a table without any",
        List.of(),
        both.tables().get(other).orThrow().table().dedupKeys());
    Expect.equal("the partitioning", "DAY", table.partitionBy());
    Expect.equal("the TTL", "none", table.ttl().orElse("none"));
    Expect.equal("whether the table is suspended", false, table.suspended());
    Expect.equal("the read-only partitions", Map.of(), state.readOnly().ends());
    Expect.equal("the applied transactions", 1L, both.logs().get(keyed).applied());
    Expect.equal(
        "table_columns()",
        new TableColumns(table.columns(), table.designated(), table.dedupKeys()),
        TableColumns.of(box.sql().query(box.host(), TableColumns.query(keyed))));
    String definition = ServerTables.definition(box.sql(), box.host(), keyed);
    Expect.that(definition.contains("UPSERT KEYS"), "UPSERT KEYS in SHOW CREATE TABLE", definition);

    // The lookup of one table vouches for the other by its checksum, unless that has changed.
    box.alter(other, "ALTER COLUMN v TYPE INT");
    long altered = box.db().clock().nanoTime();
    lookUp(box, altered, keyed);
    Expect.equal(
        "the new type of a column",
        "INT",
        lookUp(box, altered, other).tables().get(other).orThrow().table().columns().get("v"));
  }

  private static void errors(Sandbox box) throws SqlFailure, InterruptedException {
    String missing = box.tables().prefix() + "missing";
    refusal(box, "SELECT * FROM " + missing, "a missing table", SqlFailure::isTableMissing);
    refusal(box, TableColumns.query(missing), "a missing table", SqlFailure::isTableMissing);
    refusal(
        box,
        "SELECT * FROM " + missing + "()",
        "an unknown function",
        SqlFailure::isUnknownFunction);
    refusal(
        box,
        "SELECT missing FROM long_sequence(1)",
        "a missing column",
        SqlFailure::isStatementError);
    refusal(box, "SELECT abs(1, 2, 3)", "wrong arguments", SqlFailure::isStatementError);
    refusal(
        box, "SELECT x FROM long_sequence(1) a b", "wrong syntax", SqlFailure::isStatementError);
  }

  private static void refusal(
      Sandbox box, String query, String cause, Predicate<SqlFailure> isKnown)
      throws SqlFailure, InterruptedException {
    Optional<SqlFailure> refusal = box.refusalOf(query);
    Expect.that(
        refusal.filter(isKnown).filter(SqlFailure::isPermanent).isPresent(),
        "an error that the connector recognizes for " + cause,
        refusal.map(SqlFailure::describe).orElse("no error"));
  }

  private static void longStatements(Sandbox box) throws SqlFailure, InterruptedException {
    String padding = " /* " + "x".repeat(40_000) + " */ ";
    String table = box.name("t");
    refusal(
        box, "SELECT" + padding + "v FROM " + table, "a missing table", SqlFailure::isTableMissing);
    box.query(Tick.table(table).createStatement().replaceFirst(" ", padding));
    box.write(table, Tick.series(1, 3));
    box.db().requireApplied(table);
    Expect.rows(
        "the result of a long query",
        List.of(List.of("k1", 1L), List.of("k2", 2L)),
        box.query("SELECT" + padding + "k, v FROM " + table));
  }

  private static void limits(Sandbox box) throws SqlFailure, InterruptedException {
    OptionalInt allowed = ServerLimits.ask(box.sql(), box.host());
    for (String name :
        List.of(ConnectionLimit.SETTING, ServerLimits.WRITERS, "qwp.max.uncommitted.rows")) {
      String value = setting(box, name).orElse("no such setting");
      Expect.that(value.matches("[0-9_]+"), "a number for " + name + " in SHOW PARAMETERS", value);
    }
    Expect.that(allowed.isPresent(), "a default for max_connections", "no response in time");
  }

  /** A setting of the server; empty if it is not shown. */
  static Optional<String> setting(Sandbox box, String name) throws InterruptedException {
    ServerSettings.Query unrecorded =
        query -> {
          try {
            return box.query(query);
          } catch (SqlFailure e) {
            box.refusals().forget(query);
            throw e;
          }
        };
    try {
      return Optional.ofNullable(ServerSettings.read(unrecorded, name).get(name));
    } catch (SqlFailure e) {
      return Optional.empty();
    }
  }
}
