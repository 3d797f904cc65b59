package org.questdbsf.staged.refresh;

import static org.questdbsf.server.StagingSql.statement;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewRestart;

/**
 * Finds the rows that a materialized view keeps although their source rows were removed. A range
 * refresh reaches only from the first row of the view's base to its last, and from QuestDB 10.4 on
 * only the partitions of the base. In 10.4, a full refresh of a view with a REFRESH LIMIT does not
 * empty the view either.
 */
record KeptRows(StagingSql db, MaterializedView view) {
  /** From the first row of a table to its last, in whole microseconds. */
  static TimeRanges firstToLastRow(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    db.requireApplied(table.name());
    Optional<Instant> first = db.counts().timeOfRow(table, TimeRanges.all(), /* row= */ 0);
    Optional<Instant> last = db.counts().newest(table, TimeRanges.all());
    if (first.isEmpty() || last.isEmpty()) {
      return TimeRanges.none();
    }
    return TimeRanges.of(
        first.get().truncatedTo(ChronoUnit.MICROS),
        last.get().truncatedTo(ChronoUnit.MICROS).plus(1, ChronoUnit.MICROS));
  }

  /** The parts of the changed times in which the view has rows that no refresh reaches. */
  TimeRanges within(TimeRanges changed) throws SqlFailure, InterruptedException {
    db.requireApplied(view.name());
    Partitions base = new Partitions(db, db.require(view.base()));
    // Read the view first. Otherwise the newest bucket of a live feed could seem to have no source.
    List<TimeRanges> buckets =
        new ViewBuckets(db, db.require(view.name()), view.sql()).outermost(changed, base.grain());
    TimeRanges reached = firstToLastRow(db, base.table()).and(base.filled());
    TimeRanges kept =
        TimeRanges.union(buckets.stream().filter(bucket -> !reached.overlaps(bucket)).toList());
    return TimeRanges.union(
        changed.minus(reached).ranges().stream().filter(kept::overlaps).toList());
  }

  /** Whether the view has a bucket in the changed times that lies beyond the reached ones. */
  boolean anyWithin(TimeRanges changed, TimeRanges reached)
      throws SqlFailure, InterruptedException {
    PartitionUnit grain = new Partitions(db, db.require(view.base())).grain();
    ViewBuckets buckets = new ViewBuckets(db, db.require(view.name()), view.sql());
    return !buckets.outermost(changed, grain).stream().allMatch(reached::overlaps);
  }

  /** Sentences that end with the statements that remove a valid view's rows of these times. */
  String advice(TimeRanges times) throws SqlFailure, InterruptedException {
    boolean survivesFullRefresh = view.frozenBefore().isPresent() && db.release().keepsViewsValid();
    List<String> drop =
        survivesFullRefresh && !times.isEmpty() ? List.of(dropSql(times)) : List.of();
    return ViewRestart.advice(db.withoutRetries().sql(), db.host(), view, drop);
  }

  /**
   * The statement that drops the view's partitions with these times, from QuestDB 10.4 on. They may
   * have other rows too, so a full refresh must follow.
   */
  String dropSql(TimeRanges times) throws SqlFailure, InterruptedException {
    TableDescription table = db.require(view.name());
    TimeRanges partitions = times.or(new Partitions(db, table).cutBy(times));
    String condition =
        partitions.bounds().isEmpty()
            ? statement("%s >= 0", table.designated().orElseThrow()) // it must name the column
            : partitions.sql(table);
    return statement("ALTER MATERIALIZED VIEW %s DROP PARTITION WHERE ", view.name()) + condition;
  }
}
