package org.questdbsf.verify.trials;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.SourceLookup;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.verify.sandbox.BareConnection;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.NotOffered;
import org.questdbsf.verify.sandbox.OwnTables;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;
import org.questdbsf.views.CatchUp;
import org.questdbsf.views.Lag;
import org.questdbsf.views.ViewList;
import org.questdbsf.views.ViewListing;
import org.questdbsf.views.ViewStops;

/** Views, as a source of reads and beside staged writes. */
final class ViewTrials {
  private static final long REFRESH_MILLIS = 20_000;

  private ViewTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "views",
            "a view is read, is traced to its table, and rejects writes",
            "reads of views",
            ViewTrials::views),
        new Trial(
            "materialized-views",
            "materialized views follow an overwrite and a delete",
            "overwrites and DELETE on a table with materialized views",
            ViewTrials::materialized),
        new Trial(
            "view-refresh",
            "a materialized view shows when it is current, and when a statement has stopped it",
            "the wait of reads, statements and await_visible for materialized views",
            ViewTrials::refresh));
  }

  private static void views(Sandbox box) throws Exception {
    String table = box.tableWith(Tick.series(0, 10));
    String view = box.name(OwnTables.VIEW);
    box.query("CREATE VIEW %s AS (SELECT * FROM %s WHERE v >= 5)".formatted(view, table));
    ReadSource source = ReadSource.named(view);
    SourceLookup.Current current = SourceLookup.current(source, box.sql(), box.host(), true);
    Expect.equal("the view's kind", TableDescription.Kind.VIEW, current.state().table().kind());
    Expect.that(
        current.floors().containsKey(table),
        "the table behind the view, by views()",
        current.floors().keySet());
    Expect.rows("the view", Tick.series(5, 10), TrialReads.ticks(box, source));
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(view, Tick.series(0, 1));
      bare.explainedRefusal("rows for a view");
    }
  }

  private static void requireMaterializedViews(Sandbox box)
      throws SqlFailure, InterruptedException {
    if (LookupTrials.setting(box, "cairo.mat.view.enabled").equals(Optional.of("false"))) {
      throw new NotOffered("the server's setting cairo.mat.view.enabled is false");
    }
  }

  private static void refresh(Sandbox box) throws SqlFailure, InterruptedException {
    requireMaterializedViews(box);
    List<Tick> rows = Tick.ofDays(100, 0, 1);
    String table = box.tableWith(rows);
    String deferred = defineView(box, "deferred_", "REFRESH IMMEDIATE DEFERRED", table);
    Expect.equal("the lag of a deferred view", List.of(Lag.Cause.NOT_DUE), lags(box, deferred));
    String chained = defineView(box, "chained_", "", defineView(box, "first_", "", table));
    Expect.equal("the lag after the first refreshes", List.of(), lags(box, chained));
    Expect.rows("the view of a view", rows, box.ticks(chained));
    box.query("ALTER TABLE " + table + " ADD COLUMN later LONG");
    Expect.equal("the lag after a change without rows", List.of(), lags(box, chained));

    box.query("UPDATE " + table + " SET v = v + 1");
    box.db().requireApplied(table);
    List<Warning> warnings = new ArrayList<>();
    new ViewStops(box.sql(), box.host(), warnings::add).afterChange(List.of(table), true);
    Expect.that(
        warnings.stream().anyMatch(warning -> warning.message().contains("'" + chained + "'"))
            || box.ticks(chained).equals(box.ticks(table)),
        "a view that follows an UPDATE, or a warning that names it",
        warnings);
    try {
      box.query(ViewListing.LIVE);
    } catch (SqlFailure e) {
      if (!e.isUnknownFunction()) { // a server before 10.0 has no live views
        throw e;
      }
    }
  }

  private static List<Lag.Cause> lags(Sandbox box, String view)
      throws SqlFailure, InterruptedException {
    ViewList views = ViewList.of(box.sql(), box.host());
    return new CatchUp(box.sql(), box.host(), views, List.of(view))
        .await((positions, idle) -> idle.millis() >= REFRESH_MILLIS).stream()
            .map(Lag::cause)
            .toList();
  }

  private static void materialized(Sandbox box) throws SqlFailure, InterruptedException {
    requireMaterializedViews(box);
    List<Tick> old = Tick.ofDays(100, 0, 1, 2);
    String table = box.tableWith(old);
    // From QuestDB 10.4 on, a view with a REFRESH LIMIT loses rows by other statements.
    String limited = createView(box, "limited_", table, old);
    box.query("ALTER MATERIALIZED VIEW " + limited + " SET REFRESH LIMIT 50 YEARS");
    box.db().requireApplied(limited);
    Map<String, String> views = new TreeMap<>();
    views.put("a view", createView(box, "", table, old));
    views.put("a view with a REFRESH LIMIT", limited);
    TableDescription described = box.db().require(limited);
    Expect.equal("the view's kind", TableDescription.Kind.MATERIALIZED_VIEW, described.kind());
    Expect.equal(
        "the view's recorded types", Map.of(), RecordedTypes.of(box.sql(), box.host(), described));

    List<Tick> fewer = List.of(Tick.at(25, 7));
    List<Warning> warnings = StagedJob.run(box, table, new Replaced.Times(Tick.day(1)), fewer);
    Expect.that(warnings.isEmpty(), "a refresh without a warning", warnings);
    for (Map.Entry<String, String> view : views.entrySet()) {
      box.expect(
          view.getKey() + " after an overwrite",
          view.getValue(),
          Tick.both(Tick.ofDays(100, 0, 2), fewer));
    }

    StagedJob.delete(box, table, TimeRanges.of(null, Tick.day(0).end()));
    for (Map.Entry<String, String> view : views.entrySet()) {
      box.expect(
          view.getKey() + " after a delete",
          view.getValue(),
          Tick.both(Tick.ofDays(100, 2), fewer));
    }
  }

  /** Each hour has one row at most, so the view must equal its table. */
  private static String createView(Sandbox box, String prefix, String table, List<Tick> rows)
      throws SqlFailure, InterruptedException {
    String view = defineView(box, prefix, "", table);
    Expect.soon("the table's rows in its new view", () -> box.ticks(view).equals(rows));
    return view;
  }

  private static String defineView(Sandbox box, String prefix, String refresh, String base)
      throws SqlFailure, InterruptedException {
    String view = box.name(prefix + OwnTables.MATERIALIZED_VIEW);
    box.query(
        "CREATE MATERIALIZED VIEW %s %s AS (SELECT ts, k, sum(v) v FROM %s SAMPLE BY 1h) PARTITION BY MONTH"
            .formatted(view, refresh, base));
    return view;
  }
}
