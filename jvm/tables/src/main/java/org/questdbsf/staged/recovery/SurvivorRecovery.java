package org.questdbsf.staged.recovery;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.recovery.RowComparison.Difference;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.rows.SurvivorOrder;

/**
 * Restores the {@code Survivors} of a write that died while it rewrote partitions. It may have died
 * before the drop, after it, or after any insert, and an operator may have reloaded or changed rows
 * since. So the rows decide, partition by partition: those that the target lacks are inserted,
 * unless they are doubtful in the sense of {@link RowComparison}.
 *
 * <p>The write's new rows are also missing before the drop. They are inserted only if the rows show
 * that the drop has run, and not into a partition that has been reloaded with its old rows.
 *
 * <p>An instance serves one claim, and one thread.
 */
final class SurvivorRecovery {
  /**
   * The row count of a claim that an earlier recovery has narrowed after it had seen the drop. The
   * new rows outside the claim's rewritten partitions are then those that it chose to leave out.
   */
  static final long DROPPED = Long.MAX_VALUE;

  /**
   * What a recovery leaves.
   *
   * @param remainder the claim, narrowed to the times whose staged rows may still be needed
   * @param gap null if the target has all survivors
   * @param canInsert whether {@link #run} would insert rows
   */
  record Verdict(Claim remainder, Gap gap, boolean canInsert) {}

  /**
   * The staged rows of one partition.
   *
   * @param times those of the partition that the claim names
   * @param newTimes from the first new row to the last
   */
  private record Staged(
      TimeRanges partition, TimeRanges times, long survivors, long rows, TimeRanges newTimes) {
    Staged plus(Staged more) {
      return new Staged(
          partition,
          times,
          survivors + more.survivors,
          rows + more.rows,
          newTimes.or(more.newTimes).hull());
    }
  }

  private final StagingSql db;
  private final Claim claim;
  private final StagedColumns columns;
  private final TableDescription table;
  private final RowSet removed;

  // The results of the last comparison.
  private RowComparison comparison;
  private List<Staged> staged = List.of();
  private TimeRanges filled;
  private final Map<TimeRanges, Difference> differences = new HashMap<>();
  private TimeRanges droppedLater = TimeRanges.none();
  private TimeRanges onlyLateRows = TimeRanges.none();
  private boolean wasDropped;

  /**
   * Touches no server yet.
   *
   * @param removed the rows that the recovering write is about to remove; null if unknown
   */
  private SurvivorRecovery(StagingSql db, Claim claim, StagedColumns columns, RowSet removed) {
    this.db = db;
    this.claim = claim;
    this.columns = columns;
    this.table = columns.target();
    this.removed = removed;
    this.wasDropped = claim.rowCountBefore() == DROPPED;
  }

  /** Empty if the staging table is gone. */
  static Optional<SurvivorRecovery> of(
      StagingSql db, TableDescription target, Claim claim, RowSet removed)
      throws SqlFailure, InterruptedException {
    TableDescription staging = db.findAfterReplay(claim.rows().staging()).orElse(null);
    return staging == null
        ? Optional.empty()
        : Optional.of(
            new SurvivorRecovery(db, claim, StagedColumns.of(db, target, staging), removed));
  }

  /** Compares the tables, and changes nothing. */
  Verdict inspect() throws SqlFailure, InterruptedException {
    try {
      boolean areAllStaged = claim.rows().areAllStillStaged(db, columns.staging());
      compare();
      // Before the drop, the target itself has the rows that the server has lost.
      if (!areAllStaged
          && (wasDropped
              || db.counts().count(table, claim.rewritten()) != claim.rowCountBefore())) {
        return unchanged(Gap.Cause.lostRows());
      }
      if (staged.stream().noneMatch(this::takesRows)) {
        return verdict(/* obstacle= */ null);
      }
      Gap.Cause obstacle = findObstacle().orElse(null);
      return obstacle == null
          ? new Verdict(claim, /* gap= */ null, /* canInsert= */ true)
          : verdict(obstacle);
    } catch (SqlFailure e) {
      return afterRejection(e);
    }
  }

  /**
   * Inserts what the target lacks.
   *
   * @param claimTable the name under which the caller holds the claim
   */
  Verdict run(String claimTable, Consumer<Warning> warnings)
      throws SqlFailure, InterruptedException {
    Verdict before = inspect();
    if (!before.canInsert()) {
      warnOfOtherOrder(warnings);
      warnOfOldValues(warnings);
      return before;
    }
    TimeRanges times = timesOf(this::takesRows);
    try {
      insert(new RowCopy(db, claim.rows(), table, claimTable));
      compare();
      warnOfOtherOrder(warnings);
      warnOfOldValues(warnings);
      warnings.accept(
          new Warning(
              WarningCode.OVERWRITE_RECOVERED,
              "An earlier write left table '%s' without rows %s; they were restored from table '%s'. That includes any that you have removed on purpose since that write."
                  .formatted(table.name(), times, columns.staging().name())));
      return verdict(
          staged.stream().anyMatch(this::takesRows) ? Gap.Cause.notStored() : /* obstacle= */ null);
    } catch (SqlFailure e) {
      return afterRejection(e);
    }
  }

  /** The rows decide here too: the dead write or the user may have inserted the survivors. */
  private void warnOfOtherOrder(Consumer<Warning> warnings)
      throws SqlFailure, InterruptedException {
    if (!wasDropped || comparison == null || !columns.sortsTies()) {
      return;
    }
    TimeRanges reordered = TimeRanges.none();
    for (TimeRanges run : runs(own -> isRewritten(own) && own.survivors() > 1 && !isEmpty(own))) {
      reordered = comparison.hasKeptOrder(run) ? reordered : reordered.or(run);
    }
    if (!reordered.isEmpty()) {
      warnings.accept(SurvivorOrder.warning(table, reordered));
    }
  }

  private void warnOfOldValues(Consumer<Warning> warnings) throws SqlFailure, InterruptedException {
    TimeRanges restored = timesOf(own -> isRewritten(own) && own.survivors() > 0 && !isEmpty(own));
    if (wasDropped && !restored.isEmpty() && columns.hasHiddenChanges(db)) {
      warnings.accept(
          new Warning(
              WarningCode.RESTORED_VALUES_OUTDATED,
              ("Table '%s' was altered several times while it lacked the rows %s. If you dropped a"
                      + " column and added one of the same name, the restored rows have the dropped"
                      + " column's values in it. Only in that case, set them to null with UPDATE."
                      + " Other changes need no action.")
                  .formatted(table.name(), restored)));
    }
  }

  /** A statement that the server rejects must not stop the writes to other times. */
  private Verdict afterRejection(SqlFailure failure) throws SqlFailure, InterruptedException {
    if (!failure.isStatementError() && !failure.isDenied()) {
      throw failure;
    }
    return unchanged(Gap.Cause.rejected(failure));
  }

  /** Such a release let later writes delete the claim's rows, so a missing row proves nothing. */
  boolean wasKeptByEarlierRelease(String claimTable) throws SqlFailure, InterruptedException {
    return claim.rowCountBefore() != DROPPED && Claim.hasEarlierLayout(db.require(claimTable));
  }

  /** The verdict without a comparison. */
  Verdict unchanged(Gap.Cause cause) throws SqlFailure, InterruptedException {
    TimeRanges times = claim.rewritten();
    Gap gap = columns.hasSurvivors(db, times.hull()) ? new Gap(columns, times, cause) : null;
    return new Verdict(claim, gap, /* canInsert= */ false);
  }

  private void compare() throws SqlFailure, InterruptedException {
    db.requireApplied(table.name());
    Partitions partitions = new Partitions(db, table);
    TimeRanges expired = partitions.expired();
    staged = listStaged(partitions, claim.times().or(claim.rewritten()).minus(expired));
    Map<TimeRanges, Long> counts = partitions.rowCounts();
    counts.values().removeIf(count -> count == 0);
    filled = TimeRanges.union(List.copyOf(counts.keySet()));
    compareFilled(/* unwanted= */ null);
    counts.keySet().removeIf(partition -> !claim.rewritten().overlaps(partition));
    long rowsNow = counts.values().stream().mapToLong(Long::longValue).sum();
    wasDropped |= showsDrop(rowsNow, expired);
    lookForOldRows();
    boolean hasForeignRows =
        staged.stream()
            .map(this::differenceOf)
            .anyMatch(found -> found.missing() > 0 && found.foreign() > 0);
    if (wasDropped && hasForeignRows && removesNoSurvivor()) {
      compareFilled(removed);
    }
    droppedLater = columns.hasKeys() ? TimeRanges.none() : findDroppedLater();
  }

  /** All partitions of the staging table in ascending order, with one query. */
  private List<Staged> listStaged(Partitions partitions, TimeRanges scope)
      throws SqlFailure, InterruptedException {
    String query =
        ("SELECT cast(min(%1$s) AS long), cast(max(%1$s) AS long), count(), %2$s,"
                + " timestamp_floor('%3$s', %1$s) FROM (%4$s)")
            .formatted(
                identifier(table.designated().orElseThrow()),
                StagedColumns.SURVIVES,
                partitions.grain().stride(),
                columns.select(claim.rows(), TimeRanges.all()));
    Map<TimeRanges, Staged> found = new TreeMap<>(Comparator.comparing(TimeRanges::start));
    for (List<Object> row : db.readAfterReplay(query)) {
      Instant first = TimeRanges.time((Long) row.get(0), table);
      TimeRanges span = TimeRanges.of(first, TimeRanges.time((Long) row.get(1) + 1, table));
      long rows = (Long) row.get(2);
      boolean survives = ((Number) row.get(3)).intValue() == 1;
      TimeRanges partition = partitions.partitionAt(first);
      TimeRanges times = scope.covers(partition) ? partition : TimeRanges.none();
      if (times.isEmpty() && scope.overlaps(partition)) {
        times = scope.and(partition);
      }
      Staged group =
          survives
              ? new Staged(partition, times, rows, rows, TimeRanges.none())
              : new Staged(partition, times, /* survivors= */ 0, rows, span);
      found.merge(partition, group, Staged::plus);
    }
    return List.copyOf(found.values());
  }

  private void compareFilled(RowSet unwanted) throws SqlFailure, InterruptedException {
    comparison = new RowComparison(db, columns, claim.rows(), unwanted);
    differences.clear();
    for (TimeRanges run : runs(own -> !isEmpty(own))) {
      comparison.compare(run).forEach((key, own) -> differences.merge(key, own, Difference::plus));
    }
  }

  /** Joins neighbours among the chosen partitions, so that one statement serves many. */
  private List<TimeRanges> runs(Predicate<Staged> isChosen) {
    List<TimeRanges> runs = new ArrayList<>();
    boolean mayJoin = false;
    for (Staged own : staged) {
      boolean chosen = !own.times().isEmpty() && isChosen.test(own);
      boolean isWhole = own.times().equals(own.partition());
      if (chosen && mayJoin && isWhole) {
        runs.add(runs.remove(runs.size() - 1).or(own.times()).hull());
      } else if (chosen) {
        runs.add(own.times());
      }
      mayJoin = chosen && isWhole;
    }
    return runs;
  }

  /** Whether the target has no row in the partition, which needs no comparison then. */
  private boolean isEmpty(Staged own) {
    return own.times().equals(own.partition()) && !filled.overlaps(own.partition());
  }

  private boolean isRewritten(Staged own) {
    return claim.rewritten().overlaps(own.times());
  }

  private Difference differenceOf(Staged own) {
    return isEmpty(own)
        ? new Difference(own.survivors(), own.rows(), 0, 0, 0, 0)
        : differences.getOrDefault(own.partition(), Difference.NONE);
  }

  /** Before the drop, the partitions have their old rows, of which some are not staged. */
  private boolean showsDrop(long rowsNow, TimeRanges expired) {
    List<Staged> rewritten = staged.stream().filter(this::isRewritten).toList();
    boolean lacksSurvivors =
        rewritten.stream()
            .map(this::differenceOf)
            .anyMatch(found -> found.survivors() > found.doubtfulSurvivors());
    boolean hasShrunk = rowsNow < claim.rowCountBefore() && !expired.overlaps(claim.rewritten());
    boolean hasLostOldRows =
        rowsNow != claim.rowCountBefore()
            && rewritten.stream().anyMatch(own -> !isEmpty(own) && differenceOf(own).others() == 0);
    return lacksSurvivors || hasShrunk || hasLostOldRows;
  }

  /**
   * Finds the drop where no survivor is missing, and the partitions without survivors whose rows
   * are not the old ones.
   */
  private void lookForOldRows() throws SqlFailure, InterruptedException {
    onlyLateRows = TimeRanges.none();
    if (staged.stream().allMatch(own -> differenceOf(own).missing() == 0)) {
      return;
    }
    for (Staged own : staged) {
      TimeRanges span = claim.oldSpans().and(own.partition());
      if (isRewritten(own) && !isEmpty(own) && !span.isEmpty()) {
        EdgeRows old = EdgeRows.of(db, table, span);
        wasDropped |= !old.hasBoth();
        if (own.survivors() == 0
            && old.hasNeither()
            && EdgeRows.of(db, table, own.newTimes()).hasNeither()) {
          onlyLateRows = onlyLateRows.or(own.partition());
        }
      }
    }
  }

  /**
   * Whether the recovering write has a filter that no survivor passes, as a rerun does. A row that
   * passes it is then no version of a survivor, and that write is about to remove it.
   */
  private boolean removesNoSurvivor() throws SqlFailure, InterruptedException {
    if (removed == null
        || !removed.isFiltered()
        || !removed.filter().lists().isEmpty() // their table does not exist yet
        || !removed.filter().columns().stream()
            .allMatch(column -> table.columnType(column).isPresent())) {
      return false;
    }
    String matching =
        "%s WHERE %s = 1 AND %s"
            .formatted(
                comparison.staged(TimeRanges.all()), StagedColumns.SURVIVES, removed.sql(table));
    return db.counts().countFrom(matching) == 0;
  }

  /**
   * The empty partitions that somebody may have dropped on purpose, because another partition has
   * exactly the rows, new ones included, that the same transaction was to insert.
   */
  private TimeRanges findDroppedLater() {
    TimeRanges inserted =
        timesOf(own ->
            isRewritten(own)
                && own.rows() > own.survivors()
                && differenceOf(own).equals(Difference.NONE));
    List<TimeRanges> transactions =
        claim.rows().parts(TimeRanges.all()).stream().filter(inserted::overlaps).toList();
    return timesOf(own ->
        isEmpty(own)
            && own.survivors() > 0
            && transactions.stream().anyMatch(part -> part.covers(own.times())));
  }

  private TimeRanges timesOf(Predicate<Staged> isChosen) {
    return TimeRanges.union(runs(isChosen));
  }

  private boolean lacksSurvivors(Staged own) {
    return isRewritten(own) && differenceOf(own).survivors() > 0;
  }

  private boolean takesRows(Staged own) {
    Difference found = differenceOf(own);
    if (!wasDropped || found.missing() == 0 || droppedLater.overlaps(own.times())) {
      return false;
    }
    if (!isRewritten(own)) { // it has kept its rows, so nobody had a reason to reload it
      return own.survivors() == 0 && claim.rowCountBefore() != DROPPED;
    }
    // Missing survivors also show that foreign rows are late ones, and not the old ones.
    boolean mayHaveOldRows =
        found.survivors() == 0 && found.foreign() > 0 && !onlyLateRows.covers(own.partition());
    return !mayHaveOldRows && found.missing() > found.doubtful();
  }

  /** Why the target cannot take the staged rows as they are. */
  private Optional<Gap.Cause> findObstacle() throws SqlFailure, InterruptedException {
    Optional<Gap.Cause> ofColumns = Gap.Cause.ofColumns(columns);
    if (ofColumns.isPresent()) {
      return ofColumns;
    }
    Optional<String> inexact = columns.findInexact(db, claim.rows());
    if (inexact.isPresent()) {
      return inexact.map(Gap.Cause::converted);
    }
    if (columns.mayHaveStricterKeys()) {
      for (TimeRanges run : runs(own -> takesRows(own) && own.survivors() > 0)) {
        if (!comparison.keepsSurvivorsApart(run)) {
          return Optional.of(Gap.Cause.repeatedKeys(table));
        }
      }
    }
    return Optional.empty();
  }

  private void insert(RowCopy copy) throws SqlFailure, InterruptedException {
    for (TimeRanges run : runs(own -> takesRows(own) && isEmpty(own))) {
      for (TimeRanges part : claim.rows().parts(run)) {
        SurvivorOrder order = SurvivorOrder.of(db, table, columns.staging(), part);
        if (insertInRounds(copy, order, part)) {
          continue;
        }
        // With keys, a row that has arrived since the comparison must win too.
        copy.sendFrom(
            columns.hasKeys()
                ? comparison.missing(part, /* withDoubtful= */ true)
                : comparison.staged(part));
      }
    }
    for (boolean rewritten : List.of(true, false)) {
      for (TimeRanges run :
          runs(own -> takesRows(own) && !isEmpty(own) && isRewritten(own) == rewritten)) {
        for (TimeRanges slice : comparison.slices(run)) {
          copy.sendFrom(comparison.missing(slice, /* withDoubtful= */ !rewritten));
        }
      }
    }
  }

  /** Returns false if it has left rows to insert, as when another writer's row has arrived. */
  private boolean insertInRounds(RowCopy copy, SurvivorOrder order, TimeRanges part)
      throws SqlFailure, InterruptedException {
    if (order.cuts().isEmpty() || !columns.staging().keepsColumnsOf(table)) {
      return false;
    }
    long inserted = 0;
    for (SurvivorOrder.Round round : order.rounds(claim.rows(), part)) {
      if (db.counts().count(table, part) != inserted) {
        return false;
      }
      copy.sendFrom(round.from());
      inserted += round.rows();
    }
    return true;
  }

  /**
   * Narrows the claim to the times whose staged rows the target lacks, so that no later recovery
   * restores a partition for a second time.
   *
   * @param obstacle why rows that are not doubtful are still missing; null if none are
   */
  private Verdict verdict(Gap.Cause obstacle) {
    TimeRanges lacking = timesOf(this::lacksSurvivors);
    Gap.Cause cause = obstacle;
    if (cause == null) {
      cause = droppedLater.isEmpty() ? Gap.Cause.otherValues() : Gap.Cause.droppedLater();
    }
    Gap gap = lacking.isEmpty() ? null : new Gap(columns, lacking, cause);
    if (!droppedLater.isEmpty()) { // the next recovery needs the other partitions as evidence
      return new Verdict(claim, gap, /* canInsert= */ false);
    }
    TimeRanges waiting = timesOf(own -> takesRows(own) || lacksSurvivors(own));
    TimeRanges leftOut =
        TimeRanges.union(
            staged.stream()
                .filter(own -> wasDropped && differenceOf(own).missing() > 0)
                .map(own -> own.newTimes().and(own.times()))
                .toList());
    Claim remainder =
        claim.asRewrite(
            waiting.or(leftOut), wasDropped ? DROPPED : 0, claim.rows(), claim.views(), waiting);
    return new Verdict(remainder, gap, /* canInsert= */ false);
  }

  /**
   * Looks for the survivors of a staging table that has no claim. A server's crash can lose the
   * claim, and keep the drop of the partitions.
   */
  static Optional<Gap> findUnclaimed(
      StagingSql db, TableDescription target, TableDescription staging)
      throws SqlFailure, InterruptedException {
    StagedColumns columns = StagedColumns.of(db, target, staging);
    if (!columns.hasSurvivors(db, TimeRanges.all())) {
      return Optional.empty();
    }
    NewRows survivors = NewRows.survivors(staging.name(), /* count= */ 0);
    TimeRanges all = TimeRanges.all();
    Claim assumed =
        Claim.toReplace(target, all, survivors, /* alone= */ false)
            .asRewrite(all, /* oldRowCount= */ 0, survivors, List.of(), all);
    SurvivorRecovery recovery = new SurvivorRecovery(db, assumed, columns, /* removed= */ null);
    recovery.compare();
    return Optional.ofNullable(recovery.verdict(Gap.Cause.lostClaim()).gap());
  }
}
