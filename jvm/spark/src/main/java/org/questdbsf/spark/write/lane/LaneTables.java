package org.questdbsf.spark.write.lane;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.convert.LostPrecision;
import org.questdbsf.convert.UncheckedRows;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.encode.DesignatedRange;
import org.questdbsf.spark.write.encode.RowEncoder;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.ConstantTime;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.OwnTimestamps;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.TextColumns;

/**
 * Decides how the tasks of one {@linkplain org.questdbsf.spark lane} encode their rows for each
 * table. Only the task that has the lane uses this class.
 *
 * <p>For each table it keeps a <em>binding</em>: a row encoder tied to a row buffer (a block). The
 * encoder follows a <em>plan</em>, which gives each column the type that the table was last seen to
 * have. So a bad row is refused in its own task. Otherwise the sender's background thread, the
 * <em>send loop</em>, would have to convert or refuse the frames later.
 *
 * <p>A null {@link TableState} means <em>unknown</em>: the server was not asked or did not answer.
 * Rows are then encoded by what was known before.
 *
 * <p>A row is <em>old</em> if its time is more than about an hour ago. It may then belong to a
 * read-only partition, where the server would silently discard it. Listing partitions is costly, so
 * a binding that lacks the list refuses the first old row, and only then is the server asked.
 */
public final class LaneTables {

  /**
   * A table's binding, and what the binding was made from.
   *
   * @param readOnly the partitions whose rows the binding refuses
   * @param oldRowsUnchecked whether old rows pass unchecked, because the table's partitions are
   *     unknown
   */
  private record CachedBinding(
      RowEncoder.Binding binding,
      @Nullable TableState state,
      ReadOnlyPartitions readOnly,
      boolean oldRowsUnchecked) {
    /**
     * Whether the table is unchanged. Null means that there is no new information, and so no
     * change.
     */
    boolean agreesWith(@Nullable TableState newState) {
      return newState == null || newState.equals(state);
    }

    boolean isMadeFrom(RowPlan plan, ReadOnlyPartitions partitions) {
      return plan.equals(binding.encoder().plan()) && partitions.equals(readOnly);
    }
  }

  /**
   * Why a row was refused, as far as a new binding can help.
   *
   * @param columnNeedingNanos a timestamp column whose value was too precise for the plan, or null
   */
  private record Refusal(boolean wasOldRow, @Nullable String columnNeedingNanos) {
    static final Refusal NONE = new Refusal(false, null);
  }

  private final Sender sender;

  /** The send loop's check of tables, which also caches what the server has said of them. */
  private final TableCheck check;

  private final TableLookups lookups;

  /** Who casts each table's timestamps, as to whole days for a DATE: the tasks or the loop. */
  private final CastOwners casts = new CastOwners();

  /** The columns that were announced to the sender. */
  private final DeclaredColumns declared;

  /** By the table's name as the rows spell it. Cleared for each run (start of a query). */
  private final Map<String, CachedBinding> bindingsByTable = new HashMap<>();

  /** Tables with equal plans share an encoder. */
  private final Map<RowPlan, RowEncoder> encoders = new HashMap<>();

  /** The staging tables that the lane has written to. */
  private final Set<String> stagingTables = new HashSet<>();

  /** Whether each row names its table. Only then are idle tables forgotten. */
  private boolean usesTableColumn;

  /**
   * The tables that have rows from before anybody saw the table, by their folded names. Each has
   * the last frame that may hold such rows, once the table is known.
   */
  private final Map<String, Long> checkedByLoop = new HashMap<>();

  /** False on the driver's lanes, whose rows the tasks have checked. */
  private boolean isOfTasks;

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
   * @throws SfException NAME_INVALID; TABLE_MISMATCH if the table takes none of the rows
   */
  public RowEncoder.Binding binding(String table, LaneSettings settings)
      throws InterruptedException {
    beginIfNewRun(settings);
    CachedBinding last = bindingsByTable.get(table);
    // Make a new table's block now, so that a bad name throws before the table is marked as in use.
    TableBlock block = last == null ? sender.newBlock(table) : null;
    markInUse(table);
    TableState state = lookups.cachedOrFetch(table, settings);
    if (state != null && last != null) {
      endCheckByLoop(table, settings, last);
    }
    // Do not reuse a binding that lets old rows pass: the server may list the partitions this time.
    boolean isCurrent = last != null && !last.oldRowsUnchecked && last.agreesWith(state);
    if (isCurrent) {
      return last.binding;
    }
    return rebind(table, settings, state, Refusal.NONE, block);
  }

  /**
   * Tasks check the rows of a known table, so the send loop's rules end with the earlier frames.
   */
  private void endCheckByLoop(String table, LaneSettings settings, CachedBinding last) {
    Long until =
        checkedByLoop.computeIfPresent(
            Names.fold(table), (name, fsn) -> Math.min(fsn, sender.publishedFsn()));
    if (until != null && sender.ackedFsn() >= until) {
      checkedByLoop.remove(Names.fold(table));
      declared.declare(specForSendLoop(table, settings), last.binding.encoder().plan());
    }
  }

  void beginTask() {
    isOfTasks = true;
  }

  private void beginIfNewRun(LaneSettings settings) {
    boolean isNewRun = check.begin(settings.run());
    if (isNewRun) {
      bindingsByTable.clear();
      lookups.beginRun();
    }
    usesTableColumn = !hasFixedTable(settings);
    check.leaveOmissions(settings.guards().omitted());
  }

  /** Keeps the table from being forgotten as idle. */
  private void markInUse(String table) {
    check.known().touch(table);
  }

  private static boolean hasFixedTable(LaneSettings settings) {
    return settings.plan().table() != null;
  }

  private static boolean isKnownToExist(@Nullable TableState state) {
    return state != null && state.table() != null;
  }

  private static boolean lacksOldPartitions(ReadOnlyPartitions partitions) {
    return partitions.unknownBefore() > 0;
  }

  /**
   * Call this when a table's {@link #binding} has refused a row. Asks the server whether the table
   * has changed, and returns the same binding unless the row may fit a new one.
   */
  RowEncoder.Binding bindingAfterRefusal(String table, LaneSettings settings, RowFault fault)
      throws InterruptedException {
    beginIfNewRun(settings);
    CachedBinding last = bindingsByTable.get(table);
    markInUse(table);
    boolean wasOldRow = wasRefusedAsOld(last.binding);
    if (wasOldRow) {
      lookups.expectOldRows();
    }
    if (wasOldRow && lacksOldPartitions(last.readOnly)) {
      return rebindWithOldPartitions(table, settings, fault);
    }
    TableState state = lookups.refreshIfDue(table, settings, /* withPartitions= */ wasOldRow);
    Refusal refusal = new Refusal(wasOldRow, columnNeedingNanos(fault, state));
    boolean mayFitNow = refusal.columnNeedingNanos != null || !last.agreesWith(state);
    return mayFitNow ? rebind(table, settings, state, refusal, /* block= */ null) : last.binding;
  }

  /** Handles the first old row, for which the server must list the table's partitions. */
  private RowEncoder.Binding rebindWithOldPartitions(
      String table, LaneSettings settings, RowFault fault) throws InterruptedException {
    TableState state =
        lookups.fetch(table, settings, /* bypassCache= */ false, /* withPartitions= */ true);
    Refusal refusal = new Refusal(/* wasOldRow= */ true, columnNeedingNanos(fault, state));
    return rebind(table, settings, state, refusal, /* block= */ null);
  }

  /** An unknown table may take nanoseconds, so the row keeps them, and the send loop checks. */
  @Nullable
  private static String columnNeedingNanos(RowFault fault, @Nullable TableState state) {
    return state == null && fault.getCause() instanceof LostPrecision ? fault.column() : null;
  }

  /** Reads and clears the last timestamp that the binding refused for its age. */
  private boolean wasRefusedAsOld(RowEncoder.Binding binding) {
    DesignatedRange range = binding.range();
    return range != null && isOld(range.takeRefusedMicros());
  }

  /**
   * Binds a table as it was just seen. The last binding stays if nothing has changed for the rows.
   *
   * @param block an empty block, if the caller has made one already
   */
  private RowEncoder.Binding rebind(
      String table,
      LaneSettings settings,
      @Nullable TableState cachedState,
      Refusal refusal,
      @Nullable TableBlock block)
      throws InterruptedException {
    CachedBinding last = bindingsByTable.get(table);
    TableState state = requireCompatible(table, settings, cachedState, refusal.wasOldRow);
    if (state == null
        && !TableLookups.driverSawTable(settings)
        && settings.options().commitOn().onDisk()) {
      checkedByLoop.put(Names.fold(table), Long.MAX_VALUE);
    }
    RowPlan plan =
        state != null
            ? fitPlan(table, settings, state)
            : planForUnknownTable(table, settings, last, refusal.columnNeedingNanos);
    LaneSettings.Times timesAtStart = acceptedTimesAtStart(settings);
    ReadOnlyPartitions readOnly = state == null ? timesAtStart.readOnly() : state.readOnly();
    boolean oldRowsUnchecked = refusal.wasOldRow && lacksOldPartitions(readOnly);
    if (oldRowsUnchecked) {
      // The lookup brought no list. Let old rows pass, and leave their check to the send loop.
      readOnly = readOnly.asFarAsKnown();
    }
    RowEncoder.Binding binding;
    if (last != null && last.isMadeFrom(plan, readOnly)) {
      binding = last.binding;
    } else {
      TableBlock emptyBlock = block != null ? block : sender.newBlock(table);
      binding = newBinding(emptyBlock, plan, settings, timesAtStart.with(readOnly));
    }
    bindingsByTable.put(table, new CachedBinding(binding, state, readOnly, oldRowsUnchecked));
    return binding;
  }

  /** The table's TTL limit and read-only partitions, if the driver saw them at the run's start. */
  private static LaneSettings.Times acceptedTimesAtStart(LaneSettings settings) {
    return TableLookups.driverSawTable(settings) ? settings.times() : LaneSettings.Times.ALL;
  }

  /**
   * Returns the table's state. An unfit table is looked up again, since it may have been corrected.
   */
  @Nullable
  private TableState requireCompatible(
      String table, LaneSettings settings, @Nullable TableState state, boolean withPartitions)
      throws InterruptedException {
    LateRules rules = new LateRules(settings, check.known(), isOfTasks);
    if (problems(table, settings, state).isEmpty() && !rules.suspects(table, state)) {
      return state;
    }
    TableState freshState = lookups.fetch(table, settings, /* bypassCache= */ true, withPartitions);
    List<String> problems = problems(table, settings, freshState);
    if (!problems.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "table '%s' is incompatible: %s."
              .formatted(StandIns.shown(table), String.join("; ", problems)));
    }
    rules.checkTable(table, freshState);
    return freshState;
  }

  /**
   * Throws if the rows of a block must not be published.
   *
   * @param isFirst whether it is the task's first block for its table
   */
  void checkRows(TableBlock block, LaneSettings settings, boolean isFirst)
      throws InterruptedException {
    new ErasureGuard(settings, check, lookups)
        .check(block, isFirst, casts.isCastByLoop(Names.fold(block.table())));
    if (isFirst && settings.guards().mayLoseTimes()) {
      TableState state =
          lookups.fetch(
              block.table(), settings, /* bypassCache= */ false, /* withPartitions= */ false);
      Optional<SfException> rejection =
          new OwnTimestamps(
                  settings.options(), settings.plan(), state == null ? null : state.table())
              .rejection(block, EngineContext.shared().clock().now());
      if (rejection.isPresent()) {
        throw rejection.get();
      }
    }
    new LateRules(settings, check.known(), isOfTasks)
        .checkRows(block, () -> likelyKeys(block.table(), settings));
  }

  private RowPlan fitPlan(String table, LaneSettings settings, @Nullable TableState state) {
    return casts.fitPlanAndAssignCasts(Names.fold(table), settings, state);
  }

  /** Keeps the last plan, if there is one, and widens the refused column to nanoseconds. */
  private RowPlan planForUnknownTable(
      String table,
      LaneSettings settings,
      @Nullable CachedBinding last,
      @Nullable String columnNeedingNanos) {
    RowPlan plan =
        last != null ? last.binding.encoder().plan() : fitPlan(table, settings, /* state= */ null);
    // If truncation is allowed, all timestamps are widened. The send loop truncates them later,
    // when the table's precision is known.
    boolean mayTruncate = SenderSettings.rules(settings.options()).cutsTimes();
    return plan.withNanos(column -> mayTruncate || column.equals(columnNeedingNanos));
  }

  /** A table's deduplication keys when its binding was made; empty if it was unknown or missing. */
  Optional<List<String>> keys(String table) {
    CachedBinding last = bindingsByTable.get(table);
    if (last == null || !isKnownToExist(last.state)) {
      return Optional.empty();
    }
    return Optional.of(last.state.table().dedupKeys());
  }

  /**
   * Whether the send loop casts times (to a type such as DATE) that tasks could cast by now. The
   * lane cannot switch, because its frames do not say whether they are cast. In a new lane, a bad
   * time is refused in its own task again.
   */
  boolean needsNewLaneToCastTimestamps() {
    return casts.hasSkippedKnownCast();
  }

  /**
   * Why a table takes none of a task's rows. Two cases are left to the send loop: rows that may be
   * dropped as dead letters, and a designated timestamp that the driver could not find by its name.
   */
  private static List<String> problems(
      String table, LaneSettings settings, @Nullable TableState state) {
    boolean timestampUnresolved =
        !TableLookups.driverSawTable(settings)
            && hasFixedTable(settings)
            && settings.plan().designated() == null;
    if (!isKnownToExist(state) || settings.options().dropsUnfitRows() || timestampUnresolved) {
      return List.of();
    }
    RowPlan plan = settings.plan().fittedTo(state.table());
    TableSpec spec =
        SenderSettings.table(settings.options(), plan, table, TableSpec.OnMissingTable.FAIL);
    return ConstantTime.mismatch(plan, state.table())
        .map(List::of)
        .orElseGet(() -> new SchemaMatch(spec, state).problems());
  }

  private RowEncoder.Binding newBinding(
      TableBlock block, RowPlan plan, LaneSettings settings, LaneSettings.Times acceptedTimes) {
    declared.declare(specForSendLoop(block.table(), settings), plan);
    ColumnPlan time = plan.designated();
    DesignatedRange range = null;
    if (time != null) {
      range =
          new DesignatedRange(
              time.target().type(), check.retentionFloor(block.table()), acceptedTimes);
    }
    return encoders
        .computeIfAbsent(plan, key -> new RowEncoder(key, settings.options()))
        .bind(block, range, () -> likelyKeys(block.table(), settings));
  }

  /** The keys of the user's table as the lane has seen them, or else the driver or the options. */
  List<String> likelyKeys(String table, LaneSettings settings) {
    TableState state = check.known().get(table);
    if (!settings.isStaged() && isKnownToExist(state)) {
      return state.table().dedupKeys();
    }
    return settings.keys().isEmpty()
        ? settings.options().list(SfOption.DEDUP_KEYS)
        : settings.keys();
  }

  /**
   * The columns that a table, as it was last seen, stores as text without a request. The send loop
   * may have seen it after the rows were encoded.
   */
  List<TextColumn> textColumns(String table, LaneSettings settings) {
    TableState state = check.known().get(table);
    return isKnownToExist(state) ? TextColumns.of(settings.plan(), state.table()) : List.of();
  }

  /** What the send loop must require of a table, and which timestamps it has yet to cast. */
  private TableSpec specForSendLoop(String table, LaneSettings settings) {
    TableSpec spec = settings.table(table);
    if (checkedByLoop.containsKey(Names.fold(table))) {
      spec = spec.with(spec.rules().with(uncheckedRows(settings)));
    }
    if (!casts.isCastByLoop(Names.fold(table))) {
      return spec;
    }
    var castZonesByColumn = settings.recorded().zones(settings.plan(), settings.options());
    return spec.withUncast(castZonesByColumn);
  }

  /** A stream that has written before goes on beside a new column without a null. */
  private UncheckedRows uncheckedRows(LaneSettings settings) {
    return new UncheckedRows(
        settings.plan().statedColumns(),
        settings.guards().resumes()
            ? OmittedColumns.ZERO_FILLED
            : SenderSettings.rules(settings.options()).zeroForNull(),
        settings.options().allowed());
  }

  /** Has the send loop create a table's staging table, with the types that the table has now. */
  void declareStaging(String table, String staging, LaneSettings settings)
      throws InterruptedException {
    if (stagingTables.add(staging)) {
      RowPlan plan = binding(table, settings).encoder().plan();
      TableState state =
          lookups.fetch(table, settings, /* bypassCache= */ true, /* withPartitions= */ false);
      check.require(
          SenderSettings.staging(
              settings.options(), plan, staging, state == null ? null : state.table()));
    }
  }

  /** The server cannot free a dropped staging table while a connection has written to it. */
  boolean hasStaged() {
    return !stagingTables.isEmpty();
  }

  /** See {@link TableCheck#recordFirstReceipts}. */
  Map<String, Receipt> recordFirstReceipts() {
    return check.recordFirstReceipts();
  }

  /** Creates or checks a table as the send loop does before a frame. */
  public void checkNow(String table, LaneSettings settings) throws InterruptedException {
    beginIfNewRun(settings);
    check.checkNow(settings.table(table));
  }

  /** Shows in the lane's health that SQL fails; null if it no longer does. */
  public void awaitSql(@Nullable SqlFailure failure) {
    if (failure == null) {
      check.endWait();
    } else {
      check.awaited(
          "the write cannot be committed: " + failure.describeForUser() + failure.doubt(),
          failure.causeKind());
    }
  }

  /** Saves the tables' columns beside a log on disk. Call this before a block goes to the log. */
  void saveSpecs() {
    declared.saveSpecs();
  }

  /** Discards unpublished rows at the end of a task, and forgets idle tables. */
  void endTask() {
    bindingsByTable.values().forEach(table -> table.binding.block().clear());
    if (usesTableColumn) {
      forgetIdleTables();
    }
  }

  private void forgetIdleTables() {
    Set<String> idle = Set.copyOf(check.known().forgetIdle()); // names in lower case
    if (idle.isEmpty()) {
      return;
    }
    bindingsByTable.keySet().removeIf(table -> idle.contains(Names.fold(table)));
    lookups.forget(idle);
    declared.forget(idle);
    casts.forget(idle);
    checkedByLoop.keySet().removeAll(idle);
    Set<RowEncoder> inUse =
        bindingsByTable.values().stream()
            .map(table -> table.binding.encoder())
            .collect(Collectors.toSet());
    encoders.values().retainAll(inUse);
  }

  private boolean isOld(long micros) {
    return check.known().isOld(micros);
  }

  /** The number of tables in use. */
  int count() {
    return declared.tableCount();
  }
}
