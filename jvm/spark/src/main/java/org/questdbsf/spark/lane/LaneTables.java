package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.convert.LostPrecision;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.encode.DesignatedRange;
import org.questdbsf.spark.encode.RowEncoder;
import org.questdbsf.spark.encode.RowFault;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.status.SenderState;

/**
 * Decides how the tasks of one lane encode their rows for each table. A lane is a sender with its
 * log of unacknowledged rows, which one task uses at a time. Only that task uses this class.
 *
 * <p>For each table it keeps a <em>binding</em>: a row encoder tied to a row buffer (a block). The
 * encoder follows a <em>plan</em>, which gives each column the type that the table was last seen to
 * have. So a bad row is refused in its own task. Otherwise the sender's background thread, the
 * <em>send loop</em>, would have to convert or refuse the frames (groups of encoded rows) later.
 *
 * <p>A table may have <em>recorded types</em>: the Spark types, such as DATE, from which its
 * columns were created. Times must be <em>cast</em> to them exactly once. Normally the task does
 * that, after waiting for a lookup of the table if needed. A task that stores its rows on disk does
 * not wait during an outage, and leaves the cast to the send loop. The loop must then cast all
 * later frames of that table in this lane too, because a frame does not say whether it is cast.
 *
 * <p>A row is <em>old</em> if its time is more than about an hour ago. It may then belong to a
 * read-only partition, where the server would silently discard it. Listing partitions is costly, so
 * a binding that lacks the list refuses the first old row, and only then is the server asked.
 *
 * <p>A <em>folded</em> name is a table's name in lower case.
 */
final class LaneTables {

  /** A table that refuses a row is looked up again, at most this often. */
  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long RETRY_MILLIS = 250;

  /**
   * A table's binding, and what the binding was made from.
   *
   * @param state null if the server was not asked or did not answer; without a description if the
   *     table does not exist
   * @param oldRowsUnchecked whether old rows pass unchecked, because the table's partitions are
   *     unknown
   */
  private record Bound(
      RowEncoder.Binding binding,
      TableState state,
      ReadOnlyPartitions readOnly,
      boolean oldRowsUnchecked) {
    /**
     * Whether the table is unchanged. Null means that there is no new information, and so no
     * change.
     */
    boolean agreesWith(@Nullable TableState seen) {
      return seen == null || seen.equals(state);
    }

    boolean isMadeFrom(RowPlan plan, ReadOnlyPartitions partitions) {
      return plan.equals(binding.encoder().plan()) && partitions.equals(readOnly);
    }
  }

  /**
   * Why a row was refused, as far as a new binding can help.
   *
   * @param forOldRows whether the row was refused for its age
   * @param tooFineColumn the column whose time had nanoseconds, or null
   */
  private record Refusal(boolean forOldRows, @Nullable String tooFineColumn) {
    static final Refusal NONE = new Refusal(false, null);
  }

  private final Sender sender;
  private final TableCheck check;

  /** By the table's name as the rows spell it. Cleared for each run (start of a query). */
  private final Map<String, Bound> bound = new HashMap<>();

  private final Map<RowPlan, RowEncoder> encoders = new HashMap<>();

  /** By folded table name: every column that a frame of this lane may have. */
  private final Map<String, Set<TableSpec.Column>> declared = new HashMap<>();

  /** By folded table name: the tables whose times the tasks cast, as they were last seen. */
  private final Map<String, TableState> castByTasks = new HashMap<>();

  /** The folded names of the tables whose times the send loop casts. No task may cast these too. */
  private final Set<String> castByLoop = new HashSet<>();

  private final Clock clock = EngineContext.shared().clock();
  private final Map<String, Long> recheckedAt = new HashMap<>();

  /** Whether each row names its table. Only then are idle tables forgotten. */
  private boolean usesTableColumn;

  /**
   * Once set, the first lookup of a table also lists its partitions, as they are probably needed.
   */
  private boolean runHasOldRows;

  private boolean leavesCastsToLoop;

  /** Whether the declared tables or columns have changed since {@link #saveSpecs}. */
  private boolean hasUnsavedSpecs;

  LaneTables(Sender sender, TableCheck check) {
    this.sender = sender;
    this.check = check;
  }

  /**
   * Returns a table's binding, and makes a new one if the table has changed. May wait for the
   * server. If the binding is new, the caller must publish the rows in the previous binding's
   * block.
   *
   * @param fault why a row was refused; then the server is asked if the table has changed
   * @throws SfException NAME_INVALID; TABLE_MISMATCH if the table takes none of the rows
   */
  RowEncoder.Binding binding(String table, LaneSettings task, @Nullable RowFault fault)
      throws InterruptedException {
    boolean isNewRun = check.begin(task.run());
    if (isNewRun) {
      bound.clear();
      recheckedAt.clear();
      runHasOldRows = false;
    }
    usesTableColumn = task.plan().table() == null;
    Bound last = bound.get(table);
    // Make a new table's block now, so that a bad name throws before the table is marked as in use.
    TableBlock block = last == null ? sender.newBlock(table) : null;
    check.known().touch(table);
    if (fault != null) {
      return bindingAfter(fault, table, task, last);
    }
    TableState seen = knownOrLookedUp(table, task);
    // Do not reuse a binding that lets old rows pass unchecked: this task may get the partitions.
    boolean isCurrent = last != null && !last.oldRowsUnchecked && last.agreesWith(seen);
    if (isCurrent) {
      return last.binding;
    }
    return rebind(table, task, seen, Refusal.NONE, block);
  }

  private static boolean isIncomplete(ReadOnlyPartitions partitions) {
    return partitions.unknownBefore() > 0;
  }

  /** Whether the driver saw the table when the query started. */
  private static boolean driverSawTable(LaneSettings task) {
    return task.times() != null;
  }

  /** Returns the last binding, unless the refused row may fit a new binding. */
  private RowEncoder.Binding bindingAfter(
      RowFault fault, String table, LaneSettings task, Bound last) throws InterruptedException {
    DesignatedRange range = last.binding.range();
    // The range of accepted timestamps remembers, until it is taken, a time refused for its age.
    boolean forOldRows = range != null && isOld(range.takeRefusedMicros());
    if (forOldRows) {
      runHasOldRows = true;
    }
    boolean partitionsUnknown = forOldRows && isIncomplete(last.readOnly);
    TableState seen = recheck(table, task, forOldRows, partitionsUnknown);
    // Until a table is known, its times keep their nanoseconds, and the send loop checks them.
    boolean lostPrecision = seen == null && fault.getCause() instanceof LostPrecision;
    String tooFineColumn = lostPrecision ? fault.column() : null;
    boolean mayFitNow = partitionsUnknown || tooFineColumn != null || !last.agreesWith(seen);
    if (!mayFitNow) {
      return last.binding;
    }
    return rebind(table, task, seen, new Refusal(forOldRows, tooFineColumn), /* block= */ null);
  }

  /**
   * Binds a table as it was just seen. The last binding stays if nothing has changed for the rows.
   *
   * @param block an empty block, if the caller has made one already
   */
  private RowEncoder.Binding rebind(
      String table,
      LaneSettings task,
      @Nullable TableState found,
      Refusal refusal,
      @Nullable TableBlock block)
      throws InterruptedException {
    Bound last = bound.get(table);
    TableState seen = requireCompatible(table, task, found, refusal.forOldRows);
    RowPlan plan = nextPlan(table, task, seen, last, refusal.tooFineColumn);
    LaneSettings.Times times = driverSawTable(task) ? task.times() : LaneSettings.Times.ALL;
    ReadOnlyPartitions readOnly = seen == null ? times.readOnly() : seen.readOnly();
    boolean oldRowsUnchecked = refusal.forOldRows && isIncomplete(readOnly);
    if (oldRowsUnchecked) {
      // The server has not listed the partitions. Accept old rows, and leave them to the send loop.
      readOnly = readOnly.asFarAsKnown();
    }
    RowEncoder.Binding binding;
    if (last != null && last.isMadeFrom(plan, readOnly)) {
      binding = last.binding;
    } else {
      if (block == null) {
        block = sender.newBlock(table);
      }
      binding = bind(block, plan, task, new LaneSettings.Times(times.ttlFloorMicros(), readOnly));
    }
    bound.put(table, new Bound(binding, seen, readOnly, oldRowsUnchecked));
    return binding;
  }

  /**
   * Returns the table's state. An unfit table is looked up again, since it may have been corrected.
   */
  private TableState requireCompatible(
      String table, LaneSettings task, @Nullable TableState seen, boolean forOldRows)
      throws InterruptedException {
    if (problems(table, task, seen).isEmpty()) {
      return seen;
    }
    TableState current = lookUp(table, task, /* again= */ true, forOldRows);
    List<String> problems = problems(table, task, current);
    if (!problems.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "table '%s' is incompatible: %s.".formatted(table, String.join("; ", problems)));
    }
    return current;
  }

  /**
   * The plan for a new binding. If the table was not seen, its precision is unknown. The last plan
   * is then kept, with nanoseconds for the column that needed them, or for all times if the options
   * allow cutting digits off later.
   */
  private RowPlan nextPlan(
      String table,
      LaneSettings task,
      @Nullable TableState seen,
      @Nullable Bound last,
      @Nullable String tooFineColumn) {
    if (seen != null) {
      return fitPlanAndAssignCasts(Names.fold(table), task, seen);
    }
    RowPlan plan =
        last != null
            ? last.binding.encoder().plan()
            : fitPlanAndAssignCasts(Names.fold(table), task, /* seen= */ null);
    boolean cuts = SenderSettings.rules(task.options()).cutsTimes();
    return plan.withNanos(column -> cuts || column.equals(tooFineColumn));
  }

  /** A table's deduplication keys when its binding was made; empty if the table was not seen. */
  Optional<List<String>> keys(String table) {
    Bound last = bound.get(table);
    boolean seen = last != null && last.state != null && last.state.table() != null;
    return seen ? Optional.of(last.state.table().dedupKeys()) : Optional.empty();
  }

  /**
   * Fits the task's plan to a table's types, and records whether tasks or the send loop cast its
   * times.
   *
   * @param name the folded name
   * @param seen null if the table was not seen
   */
  private RowPlan fitPlanAndAssignCasts(String name, LaneSettings task, TableState seen) {
    boolean lacksRecordedTypes = task.recorded().isUnknown(task.plan(), task.options());
    // Once tasks cast a table's times they must go on, if need be by the table's last known state.
    TableState state = seen == null && lacksRecordedTypes ? castByTasks.get(name) : seen;
    if (state == null) {
      if (lacksRecordedTypes) {
        castByLoop.add(name);
      }
      return task.plan();
    }
    RowPlan plain = task.plan().fittedTo(state.table());
    if (state.table() == null
        || !task.recorded().mustLookUp(plain, task.options(), state.table())) {
      return plain; // no recorded type can change the plan
    }
    RowPlan cast = task.recorded().applyTo(plain, task.options(), state.table(), state.recorded());
    if (cast.hasCasts() && castByLoop.contains(name)) {
      // The send loop already casts this table's frames, and must not get times that are cast.
      leavesCastsToLoop = true;
      return plain;
    } else if (cast.hasCasts()) {
      castByTasks.put(name, state);
    }
    return cast;
  }

  /**
   * Whether the send loop casts times that tasks could cast by now. The lane should then be
   * replaced, so that a bad time is refused in its own task again.
   */
  boolean leavesCastsToLoop() {
    return leavesCastsToLoop;
  }

  /**
   * Why a table takes none of a task's rows. Two cases are left to the send loop: rows that may be
   * dropped as dead letters, and a designated timestamp that the driver could not find by its name.
   */
  private static List<String> problems(String table, LaneSettings task, TableState seen) {
    boolean timestampUnresolved =
        !driverSawTable(task) && task.plan().table() != null && task.plan().designated() == null;
    boolean hasTable = seen != null && seen.table() != null;
    if (!hasTable || task.options().dropsUnfitRows() || timestampUnresolved) {
      return List.of();
    }
    RowPlan plan = task.plan().fittedTo(seen.table());
    TableSpec spec =
        SenderSettings.table(task.options(), plan, table, TableSpec.OnMissingTable.FAIL);
    return new SchemaMatch(spec, seen).problems();
  }

  /**
   * Returns the table's cached state, or looks it up. Null if the driver's plan needs no lookup, or
   * if {@link #lookUp} gets no answer.
   */
  private TableState knownOrLookedUp(String table, LaneSettings task) throws InterruptedException {
    boolean driverPlanSuffices =
        driverSawTable(task)
            && !task.plan().hasGuesses()
            && !task.recorded().isUnknown(task.plan(), task.options());
    TableState known = check.known().get(table);
    if (known == null) {
      return driverPlanSuffices ? null : lookUp(table, task, /* again= */ false, runHasOldRows);
    }
    boolean lacksRecordedTypes =
        known.recorded() == null && task.options().on(SfOption.RECORD_TYPES);
    return lacksRecordedTypes ? lookUp(table, task, /* again= */ false, runHasOldRows) : known;
  }

  /**
   * Looks a table up again after a row was refused. Null if there is no answer, or if the last
   * recheck was too recent.
   *
   * @param forOldRows whether the row was refused for its age
   * @param partitionsUnknown whether the server has not yet been asked about partitions of that age
   */
  private TableState recheck(
      String table, LaneSettings task, boolean forOldRows, boolean partitionsUnknown)
      throws InterruptedException {
    if (partitionsUnknown) {
      return lookUp(table, task, /* again= */ false, /* forOldRows= */ true);
    }
    Long at = recheckedAt.get(table);
    if (at != null && clock.nanoTime() - at < RECHECK_NANOS) {
      return null;
    }
    try {
      return check
          .known()
          .forRows(task.table(table), /* recheck= */ true, forOldRows, /* patient= */ false);
    } catch (SqlFailure e) {
      return null; // the send loop reports an outage
    } finally {
      recheckedAt.put(table, clock.nanoTime());
    }
  }

  /**
   * Looks a table up. A task that stores its rows on disk tries briefly, and gets null without an
   * answer. Any other task retries, while the send loop looks for a server and reports the outage.
   *
   * @param again whether to ask even if the table's state is known
   * @param forOldRows whether the read-only partitions are needed too
   */
  private TableState lookUp(String table, LaneSettings task, boolean again, boolean forOldRows)
      throws InterruptedException {
    long budget = task.config().reconnectMaxDurationMillis();
    Wait wait = Wait.every(clock, RETRY_MILLIS).atMost(budget);
    try {
      while (true) {
        try {
          boolean patient = !task.options().commitOn().onDisk();
          return check.known().forRows(task.table(table), again, forOldRows, patient);
        } catch (SqlFailure e) {
          if (e.isStatementError()) {
            return null; // the send loop refuses a table that cannot be read
          }
          // Tell the send loop why this task is waiting, until endWait().
          check.awaited(
              "table '%s' cannot be looked up: %s%s".formatted(table, e.describe(), e.doubt()),
              e.causeKind());
          awaitConnection(table, budget, wait, e);
        }
      }
    } finally {
      check.endWait();
    }
  }

  /**
   * Pauses until the sender is no longer reconnecting. Throws if the time was up before this pause,
   * so a connection that returns during the pause gets one more lookup.
   */
  private void awaitConnection(String table, long budgetMillis, Wait wait, SqlFailure failure)
      throws InterruptedException {
    boolean late = wait.isOver();
    do {
      wait.pause();
      sender.checkError();
    } while (sender.state().kind() == SenderState.Kind.RECONNECTING);
    if (late) {
      throw new SfException(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          "table '%s' could not be looked up for %s ms (reconnect_max_duration_millis): %s."
              .formatted(table, budgetMillis, failure.describe()));
    }
  }

  private RowEncoder.Binding bind(
      TableBlock block, RowPlan plan, LaneSettings task, LaneSettings.Times times) {
    TableSpec spec = task.table(block.table());
    if (castByLoop.contains(Names.fold(block.table()))) {
      spec = spec.withUncast(task.recorded().zones(task.plan(), task.options()));
    }
    declare(spec, plan);
    ColumnPlan time = plan.designated();
    DesignatedRange range = null;
    if (time != null) {
      range = new DesignatedRange(time.target().type(), check.retentionFloor(block.table()), times);
    }
    return encoders
        .computeIfAbsent(plan, key -> new RowEncoder(key, task.options()))
        .bind(block, range);
  }

  /**
   * Tells the send loop which columns the table's frames may hold, including those of earlier
   * plans.
   */
  private void declare(TableSpec spec, RowPlan plan) {
    String name = Names.fold(spec.table());
    Set<TableSpec.Column> columns = new LinkedHashSet<>(spec.columns());
    columns.addAll(declared.getOrDefault(name, Set.of()));
    for (ColumnPlan column : plan.columns()) {
      TableSpec.Origin origin =
          column.isUnchecked() ? TableSpec.Origin.UNCHECKED : TableSpec.Origin.CHECKED;
      columns.add(
          new TableSpec.Column(
              column.name(), column.target().type(), column.target().ddl(), origin));
    }
    TableSpec whole = spec.with(List.copyOf(columns), spec.designatedType());
    check.require(whole);
    // If the options name the table, its initial spec was saved when the lane opened.
    Set<TableSpec.Column> before = plan.table() == null ? null : Set.copyOf(spec.columns());
    boolean columnsChanged = !columns.equals(declared.getOrDefault(name, before));
    if (columnsChanged || !spec.uncastZones().isEmpty()) {
      hasUnsavedSpecs = true;
    }
    declared.put(name, columns);
  }

  /**
   * Saves the declared tables and columns beside a log on disk, for a later process that may have
   * to send its frames. Call this before publishing a block. The file is written whole, so all
   * tables bound since the last frame share one write.
   */
  void saveSpecs() {
    if (hasUnsavedSpecs) {
      sender.requireTables(check.required());
      hasUnsavedSpecs = false;
    }
  }

  /** Discards unpublished rows at the end of a task, and forgets idle tables. */
  void endTask() {
    bound.values().forEach(table -> table.binding.block().clear());
    Set<String> idle = usesTableColumn ? Set.copyOf(check.known().forgetIdle()) : Set.of();
    if (idle.isEmpty()) {
      return;
    }
    Stream.of(bound, recheckedAt, declared, castByTasks)
        .forEach(map -> map.keySet().removeIf(table -> idle.contains(Names.fold(table))));
    castByLoop.removeAll(idle);
    Set<RowEncoder> inUse =
        bound.values().stream().map(table -> table.binding.encoder()).collect(Collectors.toSet());
    encoders.values().retainAll(inUse);
    hasUnsavedSpecs = true;
  }

  boolean isOld(long micros) {
    return check.known().isOld(micros);
  }

  /** The number of tables in use. */
  int count() {
    return declared.size();
  }
}
