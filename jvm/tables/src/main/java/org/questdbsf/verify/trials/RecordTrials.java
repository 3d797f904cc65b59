package org.questdbsf.verify.trials;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.NotOffered;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** The record of Spark's types. The real record is only read, and a stand-in takes the changes. */
final class RecordTrials {
  private RecordTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "recorded-types",
            "Spark's types are recorded, read back and removed",
            "recorded types; set record_types=off, and read with column_types",
            RecordTrials::recordedTypes));
  }

  private static void recordedTypes(Sandbox box) throws Exception {
    box.refusals().countLookups();
    String table = box.tableWith(Tick.series(0, 1));
    Optional<String> problem = RecordedTypes.problem(box.sql(), box.host(), box.db().release());
    try (EngineContext context = new EngineContext(box.context().clock(), box.context().disk())) {
      SqlOverHttp sql =
          new SqlOverHttp(
              box.config().connectSettings(), context, new StandIn(box, box.name("types")));
      ServerTables server = new ServerTables(sql, List.of(box.host()));
      Map<String, RecordedType> types =
          Map.of("ts", new RecordedType("TIMESTAMP_NTZ", "America/New_York"));
      RecordedTypes.record(server, table, types);
      Expect.equal(
          "the recorded types",
          types,
          RecordedTypes.of(sql, box.host(), server.describe(table).orElseThrow()));

      box.db().drop(table);
      box.tableWith(Tick.series(0, 1));
      TableDescription successor = server.describe(table).orElseThrow();
      Expect.equal(
          "the recorded types of a new table with the same name",
          Map.of(),
          RecordedTypes.of(sql, box.host(), successor));
      Expect.that(
          RecordedTypes.countsAsCreated(sql, box.host(), successor),
          "counts in tables() that tell a new table from a rebased one",
          "counts that do not");
      RecordedTypes.forget(server, successor);
      box.db().requireApplied(box.name("types"));
      Expect.equal(
          "the recorded types after their removal",
          0L,
          box.db().counts().countFrom(box.name("types")));
    }
    if (problem.isPresent()) {
      throw new NotOffered(
          "this user sees no table %s; if it exists, the user needs SELECT on it, and INSERT to create tables or columns"
              .formatted(RecordedTypes.TABLE));
    }
  }

  /** Puts a table of the trial in the record's place, in each statement and in each answer. */
  private record StandIn(Sandbox box, String name) implements SqlOverHttp.Transport {
    @Override
    public SqlResult run(Endpoint host, String statement, long timeoutMillis)
        throws SqlFailure, InterruptedException {
      SqlResult result = box.sql().query(host, statement.replace(RecordedTypes.TABLE, name));
      List<List<Object>> rows =
          result.rows().stream().map(row -> row.stream().map(this::renamed).toList()).toList();
      return new SqlResult(result.columns(), result.types(), rows);
    }

    private Object renamed(Object value) {
      return name.equals(value) ? RecordedTypes.TABLE : value;
    }
  }
}
