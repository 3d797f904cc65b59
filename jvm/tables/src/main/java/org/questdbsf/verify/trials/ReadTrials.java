package org.questdbsf.verify.trials;

import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.read.ReadPlan;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.RowCensus;
import org.questdbsf.read.Select;
import org.questdbsf.read.SelectCursor;
import org.questdbsf.read.ServerChoice;
import org.questdbsf.read.SourceCheck;
import org.questdbsf.read.SourceLookup;
import org.questdbsf.read.TableFeatures;
import org.questdbsf.read.TableVersion;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.verify.sandbox.Capability;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** How reads are planned, run and continued. */
final class ReadTrials {
  private ReadTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "reads",
            "the partitions of a read return each row once",
            "spark.read and SELECT through the catalog",
            ReadTrials::planned),
        new Trial(
            "continued-reads",
            "a filtered read resumes after a lost connection, without gaps or duplicates",
            "long reads, and reads over an unreliable network",
            ReadTrials::continued),
        new Trial(
            "queries",
            "a query is described and read, also with column pruning",
            "the option query",
            ReadTrials::queries),
        new Trial(
            "parquet",
            "a Parquet partition is recognized and read",
            "filters on tables with Parquet partitions; set pushdown=off",
            ReadTrials::parquet),
        new Trial(
            "covering-indexes",
            "a read or a delete finds the correct rows in a table with a covering index",
            "reads, deletes and selective overwrites of tables with a covering index",
            ReadTrials::covering));
  }

  private static void planned(Sandbox box) throws SqlFailure, InterruptedException {
    List<Tick> rows = Tick.ofDays(0, 0, 1, 2);
    String table = box.tableWith(rows);
    ServerTables primary = new ServerChoice("primary", null).among(TrialReads.servers(box));
    SourceLookup.Current current =
        primary.run((sql, host) -> SourceLookup.current(ReadSource.named(table), sql, host, true));
    RowCensus stored = TrialReads.stored(box, table);
    Select range = TrialReads.select(table, List.of());
    Expect.equal(
        "the table's version",
        new TableVersion(current.state().table().identity(), 1, 1),
        stored.layout().version());
    Expect.equal("the table's rows", (long) rows.size(), stored.rows(range));
    TableFeatures features = stored.features(range);
    Expect.equal("isParquet of a plain table", false, features.parquet());
    if (features.unknown()) {
      box.knownFault(
          "the server reports a property of tables that this release of the connector does not"
              + " know",
          "the connector pushes down fewer filters, which is slower; upgrade questdb-sf");
    }
    Expect.equal("the number of symbols", 5L, stored.layout().symbols().get("k"));
    Expect.that(stored.rowBytes() > 0, "a size in table_partitions()", "none");
    List<RowCensus.Piece> days =
        Stream.of(0, 4, 8)
            .map(first ->
                new RowCensus.Piece(rows.get(first).micros(), rows.get(first + 3).micros(), 4))
            .toList();
    Expect.rows("table_partitions()", days, stored.pieces(range, RowCensus.NARROW));

    String slowThenQuick = "SELECT count() FROM " + table + " WHERE v >= 0 UNION ALL SELECT 0";
    Expect.rows(
        "the parts of a union in their order",
        List.of(12L, 0L),
        TrialReads.column(box.query(slowThenQuick), 0));

    List<Select> tasks =
        ReadPlan.of(stored, range, 2).selects(TrialReads.select(table, TrialReads.OF_TICKS));
    Expect.equal("the planned ranges", 2, tasks.size());
    Expect.rows("the first range", rows.subList(0, 6), TrialReads.ticks(box, tasks.get(0)));
    Expect.rows("the second range", rows.subList(6, 12), TrialReads.ticks(box, tasks.get(1)));
    Expect.rows(
        "the newest two rows",
        List.of(rows.get(11), rows.get(10)),
        TrialReads.ticks(box, TrialReads.select(table, TrialReads.OF_TICKS, true, 2)));
    Expect.equal("a count", rows.size(), TrialReads.rows(box, range, List.of()).size());
  }

  private static void continued(Sandbox box) throws SqlFailure, InterruptedException {
    // A read continues at a time, or by a count where whole batches share one time.
    List<Tick> atOneTime = LongStream.range(300, 600).mapToObj(value -> Tick.at(1, value)).toList();
    List<Tick> rows = Tick.both(Tick.series(0, 300), atOneTime);
    String table = box.tableWith(rows);
    String filter = PlainColumn.VALUE.conditions().notIn(List.of(7L, 200L, 400L, 590L)).sql();
    List<Tick> wanted =
        rows.stream()
            .filter(row -> !Set.of(7L, 200L, 400L, 590L).contains(row.value()))
            .sorted()
            .toList();
    for (boolean descending : List.of(false, true)) {
      Select select = TrialReads.select(table, TrialReads.OF_TICKS, descending, -1).and(filter);
      try (SelectCursor cursor = TrialReads.open(box, select, TrialReads.OF_TICKS)) {
        ResultBatch first = cursor.next();
        Expect.that(first != null, "a batch of rows", "none");
        List<List<Object>> read = TrialReads.rowsOf(first, TrialReads.OF_TICKS);
        cursor.cut();
        read.addAll(TrialReads.rest(cursor, TrialReads.OF_TICKS));
        Expect.rows("the resumed read", wanted, TrialReads.ticks(read).stream().sorted().toList());
        Expect.that(cursor.resumes() > 0, "batches within max_batch_rows", "all rows in one batch");
      }
    }
  }

  private static void queries(Sandbox box) throws SqlFailure, InterruptedException {
    List<Tick> rows = List.of(Tick.at(0, 1), Tick.at(1, 2), Tick.at(5, 4));
    String table = box.tableWith(rows);
    ReadSource all = ReadSource.query("WITH w AS (SELECT * FROM " + table + ") SELECT * FROM w");
    SourceLookup.Current current = SourceLookup.current(all, box.sql(), box.host(), true);
    Expect.equal(
        "the query's columns",
        "{ts=TIMESTAMP, k=SYMBOL, v=LONG}",
        current.state().table().columns().toString());
    Expect.rows("the query", rows, TrialReads.ticks(box, all));

    ReadSource sums = ReadSource.query("SELECT k, sum(v) v FROM " + table + " ORDER BY v");
    PlainColumn unused = new PlainColumn(PlainColumn.KEY.mention(), PlainColumn.KEY.mentionType());
    Select select = TrialReads.select(sums, List.of(PlainColumn.VALUE.qualified(), unused.name()));
    Expect.rows(
        "the sums without their keys",
        List.of(2L, 5L),
        TrialReads.column(TrialReads.rows(box, select, List.of(PlainColumn.VALUE, unused)), 0));
  }

  private static void parquet(Sandbox box) throws SqlFailure, InterruptedException {
    List<Tick> rows = Tick.ofDays(0, 0, 1);
    String table = box.tableWith(rows);
    box.requireOffered(
        "ALTER TABLE %s CONVERT PARTITION TO PARQUET WHERE %s"
            .formatted(table, Tick.day(0).sql(box.db().require(table))),
        Capability.PARQUET);
    box.db().requireApplied(table);
    Expect.that(
        TrialReads.stored(box, table).features(TrialReads.select(table, List.of())).parquet(),
        "isParquet in table_partitions()",
        "no such partition");
    String filter = PlainColumn.TIME.conditions().above(rows.get(0).micros(), false).sql();
    Expect.rows(
        "the filtered rows",
        rows.subList(1, rows.size()),
        TrialReads.ticks(box, TrialReads.select(table, TrialReads.OF_TICKS).and(filter)));
  }

  private static void covering(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.name("t");
    box.requireOffered(
        "CREATE TABLE "
            + table
            + " (ts TIMESTAMP, k SYMBOL INDEX TYPE POSTING INCLUDE (v), v LONG) TIMESTAMP(ts)"
            + " PARTITION BY DAY WAL",
        Capability.COVERING_INDEXES);
    List<Tick> rows = Tick.series(0, 200);
    box.write(table, rows);
    List<Object> keys = List.of("k1", "k2");
    String filter = PlainColumn.KEY.conditions().in(keys).sql();
    List<Tick> wanted = rows.stream().filter(row -> keys.contains(row.key())).toList();
    Expect.rows(
        "the filtered rows",
        wanted,
        TrialReads.ticks(box, TrialReads.select(table, TrialReads.OF_TICKS).and(filter)));
    String query = "SELECT ts, k, v FROM " + table + " WHERE " + filter;
    Expect.rows(
        "a query with that filter",
        wanted,
        TrialReads.ticks(box, ReadSource.query("WITH w AS (" + query + ") SELECT * FROM w")));
    List<String> plan =
        box.query("EXPLAIN " + query).stream().map(row -> String.valueOf(row.get(0))).toList();
    Expect.that(SourceCheck.mayCoverWrongly(plan), "a plan that names the covering index", plan);
    coveredDelete(box);
  }

  /** Rows that are older than the column are missing from its covering index. */
  private static void coveredDelete(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.name("older");
    box.query(
        "CREATE TABLE %s (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
            .formatted(table));
    Tick kept = new Tick(Tick.at(0, 0).time(), null, 0L);
    box.query(
        "INSERT INTO %1$s VALUES (%2$s, 0), (%2$s, 1)"
            .formatted(table, Sql.literal(kept.time().toString())));
    box.query("ALTER TABLE %s ADD COLUMN k SYMBOL".formatted(table));
    box.query("ALTER TABLE %s ALTER COLUMN k ADD INDEX TYPE POSTING INCLUDE (v)".formatted(table));
    List<Tick> newer = Tick.series(1, 3);
    box.write(table, newer);
    String sql =
        PlainColumn.KEY
            .conditions()
            .isNull()
            .and(PlainColumn.VALUE.conditions().above(0L, false))
            .sql();
    RowFilter filter = new RowFilter(sql, sql, Set.of("k", "v"));
    StagedJob.replacing(box, table, new Replaced.Matching(TimeRanges.all(), filter))
        .prepared()
        .delete();
    box.expect("the table after the delete", table, Tick.both(List.of(kept), newer));
  }
}
