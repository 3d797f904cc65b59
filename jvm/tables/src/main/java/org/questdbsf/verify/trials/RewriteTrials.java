package org.questdbsf.verify.trials;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.questdbsf.filter.ValueLists;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** Whether the rows that share a partition with removed rows survive its rewrite unchanged. */
final class RewriteTrials {
  private RewriteTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "rewrite",
            "part of a partition is replaced or deleted, and its other rows keep their values",
            "overwrites and deletes of part of a partition, such as a local day or one symbol",
            RewriteTrials::rewrite));
  }

  private static void rewrite(Sandbox box) throws SqlFailure, InterruptedException {
    List<EdgeColumn> edges =
        Stream.of(
                EdgeColumn.numbers(),
                EdgeColumn.texts(),
                EdgeColumn.times(),
                EdgeColumn.decimals(),
                EdgeColumn.identifiers(),
                EdgeColumn.arrays(),
                List.of(nulls(PlainColumn.KEY), nulls(PlainColumn.VALUE)))
            .flatMap(List::stream)
            .toList();
    String table = EdgeColumn.store(box, edges);
    Tick old = Tick.at(EdgeColumn.ROWS, 1);
    Tick kept = Tick.at(EdgeColumn.ROWS + 1, 2);
    Tick fresh = Tick.at(EdgeColumn.ROWS, 3);
    box.write(table, List.of(old, kept));
    List<Tick> survivors = new ArrayList<>();
    IntStream.range(0, EdgeColumn.ROWS)
        .forEach(row -> survivors.add(new Tick(Tick.at(row, 0).time(), null, null)));

    StagedJob.run(
        box, table, new Replaced.Times(TimeRanges.of(old.time(), kept.time())), List.of(fresh));
    box.expect("the table after the overwrite", table, Tick.both(survivors, List.of(fresh, kept)));

    if (mayFlushQueryCache(box)) {
      deleteByStoredList(box, table, kept.value());
      box.expect("the table after a delete by a list", table, Tick.both(survivors, List.of(fresh)));
    }

    // The filter is null for the survivors, and so is its negation.
    String sql = PlainColumn.VALUE.conditions().above(0L, false).sql();
    RowFilter filter = new RowFilter(sql, sql, Set.of(PlainColumn.VALUE.name()));
    StagedJob.replacing(box, table, new Replaced.Matching(TimeRanges.all(), filter))
        .prepared()
        .delete();
    box.expect("the table after the delete", table, survivors);

    List<PlainColumn> columns = edges.stream().map(EdgeColumn::column).toList();
    List<List<Object>> read = TrialReads.rows(box, TrialReads.select(table, columns), columns);
    for (int i = 0; i < edges.size(); i++) {
      Expect.rows(
          "the surviving " + columns.get(i).serverType(),
          edges.get(i).values(),
          TrialReads.column(read, i));
    }
    Expect.soon(
        "no staging table after the write", () -> box.tables().list().equals(List.of(table)));
  }

  /** Only very long lists need this grant, so a user without it can still rewrite. */
  private static boolean mayFlushQueryCache(Sandbox box) throws SqlFailure, InterruptedException {
    try {
      box.query(ValueLists.FLUSH);
      return true;
    } catch (SqlFailure e) {
      if (!e.isDenied()) {
        throw e;
      }
      return false;
    }
  }

  /** Looks the value up in a temporary table, as for a list that fits no statement. */
  private static void deleteByStoredList(Sandbox box, String table, long value)
      throws InterruptedException {
    String column = PlainColumn.VALUE.name();
    ValueLists lists = new ValueLists(/* inlineCharacters= */ 0);
    String lookup = lists.lookup(column, "LONG", List.of(String.valueOf(value))) + " = 1";
    ValueLists.Expanded stored = lists.expand(lookup, /* maxBytes= */ 0);
    RowFilter filter =
        new RowFilter(stored.sql(), column + " = " + value, Set.of(column), stored.forTable());
    StagedJob.replacing(box, table, new Replaced.Matching(TimeRanges.all(), filter))
        .prepared()
        .delete();
  }

  private static EdgeColumn nulls(PlainColumn column) {
    return new EdgeColumn(column, Collections.singletonList(null));
  }
}
