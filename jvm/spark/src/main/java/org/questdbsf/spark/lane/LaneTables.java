package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.convert.LostPrecision;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.TableState;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.encode.DesignatedRange;
import org.questdbsf.spark.encode.RowEncoder;
import org.questdbsf.spark.encode.RowFault;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SenderSettings;

/**
 * Decides how the tasks of one lane encode their rows for each table. A lane is a sender with its
 * log of unacknowledged rows, which one task uses at a time. Only that task uses this class.
 *
 * <p>For each table it keeps a <em>binding</em>: a row encoder tied to a row buffer (a block). The
 * encoder follows a <em>plan</em>, which gives each column the type that the table was last seen to
 * have. So a bad row is refused in its own task. Otherwise the sender's background thread, the
 * <em>send loop</em>, would have to convert or refuse the frames (groups of encoded rows) later.
 *
 * <p>A table's state is null if it is not at hand, whether the server was not asked or did not
 * answer. Rows are then encoded by what was known before. A table that does not exist has a state,
 * whose {@code table()} is null.
 *
 * <p>A row is <em>old</em> if its time is more than about an hour ago. It may then belong to a
 * read-only partition, where the server would silently discard it. Listing partitions is costly, so
 * a binding that lacks the list refuses the first old row, and only then is the server asked.
 */
final class LaneTables {

  /**
   * A table's binding, and what the binding was made from.
   *
   * @param readOnly the partitions whose rows the binding refuses
   * @param oldRowsUnchecked whether old rows pass unchecked, because the table's partitions are
   *     unknown
   */
  private record Bound(
      RowEncoder.Binding binding,
      @Nullable TableState state,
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

  /**
   * The send loop's check of tables. Its {@code known()} caches what the server has said of them.
   */
  private final TableCheck check;

  private final TableLookups lookups;
  private final CastOwners casts = new CastOwners();
  private final DeclaredColumns declared;

  /** By the table's name as the rows spell it. Cleared for each run (start of a query). */
  private final Map<String, Bound> bound = new HashMap<>();

  /** Tables with equal plans share an encoder. */
  private final Map<RowPlan, RowEncoder> encoders = new HashMap<>();

  /** Whether each row names its table. Only then are idle tables forgotten. */
  private boolean usesTableColumn;

  LaneTables(Sender sender, TableCheck check) {
    this.sender = sender;
    this.check = check;
    this.lookups = new TableLookups(sender, check);
    this.declared = new DeclaredColumns(sender, check);
  }

  /**
   * Returns a table's binding, and makes a new one if the table has changed. May wait for the
   * server. If the binding is new, the caller must publish (append to the log) the rows in the
   * previous binding's block.
   *
   * @param fault why a row was refused; then the server is asked if the table has changed
   * @throws SfException NAME_INVALID; TABLE_MISMATCH if the table takes none of the rows
   */
  RowEncoder.Binding binding(String table, LaneSettings task, @Nullable RowFault fault)
      throws InterruptedException {
    boolean isNewRun = check.begin(task.run());
    if (isNewRun) {
      bound.clear();
      lookups.beginRun();
    }
    usesTableColumn = task.plan().table() == null;
    Bound last = bound.get(table);
    // Make a new table's block now, so that a bad name throws before the table is marked as in use.
    TableBlock block = last == null ? sender.newBlock(table) : null;
    check.known().touch(table);
    if (fault != null) {
      return bindingAfter(fault, table, task, last);
    }
    TableState seen = lookups.knownOrLookedUp(table, task);
    // Do not reuse a binding that lets old rows pass unchecked: this task may get the partitions.
    boolean isCurrent = last != null && !last.oldRowsUnchecked && last.agreesWith(seen);
    if (isCurrent) {
      return last.binding;
    }
    return rebind(table, task, seen, Refusal.NONE, block);
  }

  /** Whether the older partitions have not been listed. */
  private static boolean isIncomplete(ReadOnlyPartitions partitions) {
    return partitions.unknownBefore() > 0;
  }

  /** Returns the last binding, unless the refused row may fit a new binding. */
  private RowEncoder.Binding bindingAfter(
      RowFault fault, String table, LaneSettings task, Bound last) throws InterruptedException {
    DesignatedRange range = last.binding.range();
    // The range of accepted timestamps remembers, until it is taken, a time refused for its age.
    boolean forOldRows = false;
    if (range != null) {
      long refusedMicros = range.takeRefusedMicros();
      forOldRows = isOld(refusedMicros);
    }
    if (forOldRows) {
      lookups.expectOldRows();
    }
    boolean partitionsUnknown = forOldRows && isIncomplete(last.readOnly);
    TableState seen;
    if (partitionsUnknown) {
      seen = lookups.lookUp(table, task, /* again= */ false, /* forOldRows= */ true);
    } else {
      seen = lookups.recheck(table, task, forOldRows);
    }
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
    // The times that the table accepts, by its TTL and its read-only partitions.
    LaneSettings.Times times =
        TableLookups.driverSawTable(task) ? task.times() : LaneSettings.Times.ALL;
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
  @Nullable
  private TableState requireCompatible(
      String table, LaneSettings task, @Nullable TableState seen, boolean forOldRows)
      throws InterruptedException {
    if (problems(table, task, seen).isEmpty()) {
      return seen;
    }
    TableState current = lookups.lookUp(table, task, /* again= */ true, forOldRows);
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
      return casts.fitPlanAndAssignCasts(Names.fold(table), task, seen);
    }
    RowPlan plan =
        last != null
            ? last.binding.encoder().plan()
            : casts.fitPlanAndAssignCasts(Names.fold(table), task, /* seen= */ null);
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
   * Whether the send loop casts times (to a type such as DATE) that tasks could cast by now. The
   * lane should then be replaced, so that a bad time is refused in its own task again.
   */
  boolean leavesCastsToLoop() {
    return casts.leavesCastsToLoop();
  }

  /**
   * Why a table takes none of a task's rows. Two cases are left to the send loop: rows that may be
   * dropped as dead letters, and a designated timestamp that the driver could not find by its name.
   */
  private static List<String> problems(String table, LaneSettings task, @Nullable TableState seen) {
    boolean timestampUnresolved =
        !TableLookups.driverSawTable(task)
            && task.plan().table() != null
            && task.plan().designated() == null;
    boolean hasTable = seen != null && seen.table() != null;
    if (!hasTable || task.options().dropsUnfitRows() || timestampUnresolved) {
      return List.of();
    }
    RowPlan plan = task.plan().fittedTo(seen.table());
    TableSpec spec =
        SenderSettings.table(task.options(), plan, table, TableSpec.OnMissingTable.FAIL);
    return new SchemaMatch(spec, seen).problems();
  }

  private RowEncoder.Binding bind(
      TableBlock block, RowPlan plan, LaneSettings task, LaneSettings.Times times) {
    TableSpec spec = task.table(block.table());
    if (casts.isCastByLoop(Names.fold(block.table()))) {
      // Tell the send loop that these times are not cast yet, and in which zones to cast them.
      spec = spec.withUncast(task.recorded().zones(task.plan(), task.options()));
    }
    declared.declare(spec, plan);
    ColumnPlan time = plan.designated();
    DesignatedRange range = null;
    if (time != null) {
      range = new DesignatedRange(time.target().type(), check.retentionFloor(block.table()), times);
    }
    return encoders
        .computeIfAbsent(plan, key -> new RowEncoder(key, task.options()))
        .bind(block, range);
  }

  /** Saves the tables' columns beside a log on disk. Call this before a block goes to the log. */
  void saveSpecs() {
    declared.saveSpecs();
  }

  /** Discards unpublished rows at the end of a task, and forgets idle tables. */
  void endTask() {
    bound.values().forEach(table -> table.binding.block().clear());
    if (!usesTableColumn) {
      return;
    }
    Set<String> idle = Set.copyOf(check.known().forgetIdle()); // names in lower case
    if (idle.isEmpty()) {
      return;
    }
    bound.keySet().removeIf(table -> idle.contains(Names.fold(table)));
    lookups.forget(idle);
    declared.forget(idle);
    casts.forget(idle);
    Set<RowEncoder> inUse =
        bound.values().stream().map(table -> table.binding.encoder()).collect(Collectors.toSet());
    encoders.values().retainAll(inUse);
  }

  boolean isOld(long micros) {
    return check.known().isOld(micros);
  }

  /** The number of tables in use. */
  int count() {
    return declared.tableCount();
  }
}
