package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.encode.DesignatedRange;
import org.questdbsf.spark.encode.RowEncoder;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.table.KnownTables;
import org.questdbsf.table.SchemaMatch;
import org.questdbsf.table.TableCheck;
import org.questdbsf.table.TableSpec;
import org.slf4j.Logger;

/**
 * Holds a lane's blocks, one for each table, in the column types that the table was last seen to
 * have. A bad row is therefore refused in its own task, and the send loop need not convert the
 * frames. Only the lane's borrower uses it.
 */
final class LaneTables {
  private static final Logger LOG = EscapingLogger.of(LaneTables.class);

  /** A table that refuses a row is looked up again, at most this often. */
  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Bound(RowEncoder.Binding binding, KnownTables.Entry table) {}

  private final Sender sender;
  private final TableCheck check;
  private final Map<String, Bound> bound = new HashMap<>();
  private final Map<RowPlan, RowEncoder> encoders = new HashMap<>();

  /** By folded table name: every column that a frame of this lane may have. */
  private final Map<String, Set<TableSpec.Column>> declared = new HashMap<>();

  private boolean unrecorded; // the slot lacks some of them

  LaneTables(Sender sender, TableCheck check) {
    this.sender = sender;
    this.check = check;
  }

  /**
   * Returns a table's binding. A new one replaces the last, whose rows the caller must publish.
   *
   * @param recheck whether to ask the server if the table has changed
   * @throws SfException NAME_INVALID; TABLE_MISMATCH if the table takes none of the rows
   */
  RowEncoder.Binding binding(String table, LaneSettings task, boolean recheck)
      throws InterruptedException {
    if (check.begin(task.run())) {
      bound.clear();
    }
    Bound last = bound.get(table);
    TableBlock block = last == null ? sender.newBlock(table) : null; // refuses a bad name first
    KnownTables.Entry seen = see(table, task, recheck);
    if (last != null && (seen == null || seen.equals(last.table))) {
      return last.binding;
    }
    if (!problems(table, task, seen).isEmpty()) {
      seen = check.known().lookUp(table, 0); // it may have been corrected since
      List<String> problems = problems(table, task, seen);
      if (!problems.isEmpty()) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            "table '%s' is incompatible: %s.".formatted(table, String.join("; ", problems)));
      }
    }
    RowPlan plan = seen == null ? task.plan() : fitted(task, seen.facts());
    if (plan == null) { // the next task asks for the record again
      plan = task.plan().fittedTo(seen.facts());
      seen = null;
    }
    if (last != null && last.table == null && task.recorded().seen() == null) {
      warnOfUncastRows(table, last.binding.encoder().plan(), plan);
    }
    RowEncoder.Binding binding =
        last != null && plan.equals(last.binding.encoder().plan())
            ? last.binding
            : bind(block == null ? sender.newBlock(table) : block, plan, task);
    bound.put(table, new Bound(binding, seen));
    return binding;
  }

  /** The plan for a table as it is now; null if its recorded types cannot be read. */
  private RowPlan fitted(LaneSettings task, TableDescription table) throws InterruptedException {
    RowPlan plan = task.plan().fittedTo(table);
    if (table == null || !task.recorded().mustLookUp(plan, task.options(), table)) {
      return plan;
    }
    Map<String, RecordedType> types = check.known().recordedTypes(table);
    return types == null ? null : task.recorded().applyTo(plan, task.options(), table, types);
  }

  /**
   * Warns if rows that were encoded during an outage lacked a cast to their table's recorded types.
   * Call it once the rows are sent.
   */
  void reviewGuesses(LaneSettings task) throws InterruptedException {
    for (String table : List.copyOf(bound.keySet())) {
      if (bound.get(table).table == null
          && task.recorded().isUnknown(task.plan(), task.options())) {
        KnownTables.Entry seen = check.known().get(table);
        RowPlan plan = seen == null ? null : fitted(task, seen.facts());
        if (plan != null) {
          warnOfUncastRows(table, bound.get(table).binding.encoder().plan(), plan);
        }
      }
    }
  }

  /**
   * Warns of rows that were encoded without the casts that their table needs. The send loop cannot
   * cast them later, because frames do not record a time's Spark type.
   */
  private static void warnOfUncastRows(String table, RowPlan used, RowPlan right) {
    List<String> columns =
        right.inOrder().stream().filter(c -> c.cast() != null).map(ColumnPlan::name).toList();
    if (!columns.isEmpty() && used.inOrder().stream().allMatch(c -> c.cast() == null)) {
      LOG.warn(
          "Rows for table '{}' were written before its recorded Spark types were known, so the"
              + " times in {} were not converted, and may read back shifted. To be independent of"
              + " the record, cast them to their columns' types and set ntz_zone.",
          table,
          columns);
    }
  }

  /** Rows that may be dropped go on to the send loop, which keeps them as dead letters. */
  private static List<String> problems(String table, LaneSettings task, KnownTables.Entry seen) {
    if (seen == null || seen.facts() == null || task.options().dropsUnfitRows()) {
      return List.of();
    }
    RowPlan plan = task.plan().fittedTo(seen.facts());
    TableSpec spec =
        SenderSettings.table(task.options(), plan, table, TableSpec.OnMissingTable.FAIL);
    return new SchemaMatch(spec, seen.facts()).problems();
  }

  private KnownTables.Entry see(String table, LaneSettings task, boolean recheck)
      throws InterruptedException {
    return recheck
            || task.plan().hasGuesses()
            || task.recorded().isUnknown(task.plan(), task.options())
        ? check.known().lookUp(table, recheck ? RECHECK_NANOS : Long.MAX_VALUE)
        : check.known().get(table);
  }

  private RowEncoder.Binding bind(TableBlock block, RowPlan plan, LaneSettings task) {
    declare(task.table(block.table()), plan);
    ColumnPlan time = plan.designated();
    DesignatedRange range =
        time == null
            ? null
            : new DesignatedRange(
                time.target().type(), check.retentionFloor(block.table()), task.ttlFloorMicros());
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
    // The lane was opened with the spec of a table that the options name.
    Set<TableSpec.Column> before = plan.table() == null ? null : Set.copyOf(spec.columns());
    if (!columns.equals(declared.getOrDefault(name, before))) {
      check.require(spec.with(List.copyOf(columns), spec.designatedType()));
      unrecorded = true;
    }
    declared.put(name, columns);
  }

  /**
   * Tells a later adopter of the slot what the frames will hold. Call it before publishing a block.
   * The slot's file is written whole, so all tables bound since the last frame share one write.
   */
  void record() {
    if (unrecorded) {
      sender.requireTables(check.required());
      unrecorded = false;
    }
  }

  /** Discards unpublished rows. */
  void clearBlocks() {
    bound.values().forEach(table -> table.binding.block().clear());
  }

  /** The number of tables that the lane has written to. */
  int count() {
    return declared.size();
  }
}
