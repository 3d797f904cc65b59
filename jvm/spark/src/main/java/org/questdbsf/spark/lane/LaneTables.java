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
 * Holds a lane's blocks, one for each table, in the column types that the table was last seen to
 * have. A bad row is therefore refused in its own task, and the send loop need not convert the
 * frames. Only the lane's borrower uses this class. A table is forgotten between tasks, once it is
 * idle.
 *
 * <p>A task waits for a table that the driver has not seen, unless the task stores its rows during
 * an outage. Then the send loop casts the times of those rows, and of all later frames of that
 * table in this lane, because a frame does not say whether it is cast.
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
    /** A table that was not seen again counts as unchanged. */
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

  /** By the table's name as the rows spell it. Each run begins without bindings. */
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
  private boolean isNamedByRows; // a table that the options name is in use for good
  private boolean backfills; // this run has had old rows, so its next table will probably have some
  private boolean leavesCastsToLoop;
  private boolean unrecorded; // the slot lacks some declared columns

  LaneTables(Sender sender, TableCheck check) {
    this.sender = sender;
    this.check = check;
  }

  /**
   * Returns a table's binding. If the binding is new, the caller must publish the rows of the
   * previous binding.
   *
   * @param fault why a row was refused; then the server is asked if the table has changed
   * @throws SfException NAME_INVALID; TABLE_MISMATCH if the table takes none of the rows
   */
  RowEncoder.Binding binding(String table, LaneSettings task, @Nullable RowFault fault)
      throws InterruptedException {
    if (check.begin(task.run())) {
      bound.clear();
      recheckedAt.clear();
      backfills = false;
    }
    isNamedByRows = task.plan().table() == null;
    Bound last = bound.get(table);
    TableBlock block = last == null ? sender.newBlock(table) : null; // refuses a bad name first
    check.known().touch(table);
    if (fault != null) {
      return bindingAfter(fault, table, task, last);
    }
    TableState seen = see(table, task);
    // A task that could not ask about old partitions has left them to the send loop. This one asks.
    boolean isCurrent = last != null && !last.oldRowsUnchecked && last.agreesWith(seen);
    if (isCurrent) {
      return last.binding;
    }
    return rebind(table, task, seen, Refusal.NONE, block);
  }

  /** Returns the last binding, unless the refused row may fit a new binding. */
  private RowEncoder.Binding bindingAfter(
      RowFault fault, String table, LaneSettings task, Bound last) throws InterruptedException {
    DesignatedRange range = last.binding.range();
    boolean forOldRows = range != null && check.known().isOld(range.takeRefusedMicros());
    if (forOldRows) {
      backfills = true;
    }
    boolean partitionsUnknown = forOldRows && last.readOnly.unknownBefore() > 0;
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
    LaneSettings.Times times = task.times() == null ? LaneSettings.Times.ALL : task.times();
    ReadOnlyPartitions readOnly = seen == null ? times.readOnly() : seen.readOnly();
    boolean oldRowsUnchecked = refusal.forOldRows && readOnly.unknownBefore() > 0;
    if (oldRowsUnchecked) {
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

  /** A table that was not seen keeps its last plan, with nanoseconds where a time may need them. */
  private RowPlan nextPlan(
      String table,
      LaneSettings task,
      @Nullable TableState seen,
      @Nullable Bound last,
      @Nullable String tooFineColumn) {
    if (seen != null) {
      return plan(Names.fold(table), task, seen);
    }
    RowPlan plan =
        last != null ? last.binding.encoder().plan() : plan(Names.fold(table), task, null);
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
   * Fits the task's plan to a table, and notes who casts the times. Takes null for an unseen table.
   */
  private RowPlan plan(String name, LaneSettings task, TableState seen) {
    boolean lacksRecordedTypes = task.recorded().isUnknown(task.plan(), task.options());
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
      return plain;
    }
    RowPlan cast = task.recorded().applyTo(plain, task.options(), state.table(), state.recorded());
    if (cast.hasCasts() && castByLoop.contains(name)) {
      leavesCastsToLoop = true;
      return plain;
    } else if (cast.hasCasts()) {
      castByTasks.put(name, state);
    }
    return cast;
  }

  /**
   * Whether a new lane would do better, because its tasks could cast and so refuse their own rows.
   */
  boolean leavesCastsToLoop() {
    return leavesCastsToLoop;
  }

  /**
   * Why a table takes none of a task's rows. Two cases are left to the send loop: rows that may be
   * dropped as dead letters, and a designated timestamp that the driver could not find by its name.
   */
  private static List<String> problems(String table, LaneSettings task, TableState seen) {
    boolean timeless =
        task.times() == null && task.plan().table() != null && task.plan().designated() == null;
    boolean hasTable = seen != null && seen.table() != null;
    if (!hasTable || task.options().dropsUnfitRows() || timeless) {
      return List.of();
    }
    RowPlan plan = task.plan().fittedTo(seen.table());
    TableSpec spec =
        SenderSettings.table(task.options(), plan, table, TableSpec.OnMissingTable.FAIL);
    return new SchemaMatch(spec, seen).problems();
  }

  /**
   * The table's state. Null if the driver's answer holds, or in an outage that the task does not
   * wait for.
   */
  private TableState see(String table, LaneSettings task) throws InterruptedException {
    boolean planned =
        task.times() != null
            && !task.plan().hasGuesses()
            && !task.recorded().isUnknown(task.plan(), task.options());
    TableState known = check.known().get(table);
    if (known == null) {
      return planned ? null : lookUp(table, task, /* again= */ false, backfills);
    }
    boolean lacksRecordedTypes =
        known.recorded() == null && task.options().on(SfOption.RECORD_TYPES);
    return lacksRecordedTypes ? lookUp(table, task, /* again= */ false, backfills) : known;
  }

  /**
   * Asks about a table that has refused a row.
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
   * Waits for the table unless the task stores its rows. Meanwhile the send loop looks for a
   * server, and reports the outage.
   */
  private TableState lookUp(String table, LaneSettings task, boolean again, boolean forOldRows)
      throws InterruptedException {
    long budget = task.config().reconnectMaxDurationMillis();
    Wait wait = Wait.every(clock, RETRY_MILLIS).atMost(budget);
    try {
      while (true) {
        try {
          return check
              .known()
              .forRows(task.table(table), again, forOldRows, !task.options().commitOn().onDisk());
        } catch (SqlFailure e) {
          if (e.isStatementError()) {
            return null; // the send loop refuses a table that cannot be read
          }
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

  /** Tells the send loop what the frames will hold. */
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
    // The slot was opened with the spec of a table that the options name.
    Set<TableSpec.Column> before = plan.table() == null ? null : Set.copyOf(spec.columns());
    boolean columnsChanged = !columns.equals(declared.getOrDefault(name, before));
    if (columnsChanged || !spec.uncastZones().isEmpty()) {
      unrecorded = true;
    }
    declared.put(name, columns);
  }

  /**
   * Tells a later adopter of the slot what the frames will hold. Call this before publishing a
   * block. The slot's file is written whole, so all tables bound since the last frame share one
   * write.
   */
  void record() {
    if (unrecorded) {
      sender.requireTables(check.required());
      unrecorded = false;
    }
  }

  /** Discards unpublished rows at the end of a task, and forgets idle tables. */
  void endTask() {
    bound.values().forEach(table -> table.binding.block().clear());
    Set<String> idle = isNamedByRows ? Set.copyOf(check.known().forgetIdle()) : Set.of();
    if (idle.isEmpty()) {
      return;
    }
    Stream.of(bound, recheckedAt, declared, castByTasks)
        .forEach(map -> map.keySet().removeIf(table -> idle.contains(Names.fold(table))));
    castByLoop.removeAll(idle);
    Set<RowEncoder> inUse =
        bound.values().stream().map(table -> table.binding.encoder()).collect(Collectors.toSet());
    encoders.values().retainAll(inUse);
    unrecorded = true;
  }

  boolean isOld(long micros) {
    return check.known().isOld(micros);
  }

  /** The number of tables in use. */
  int count() {
    return declared.size();
  }
}
