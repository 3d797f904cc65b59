package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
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
import org.questdbsf.table.TableCheck;
import org.questdbsf.table.TableFit;
import org.questdbsf.table.TableSpec;

/**
 * The blocks of one lane, one for each table, with the column types that the table was last seen to
 * have. Rows are then refused in their task, and their frames need no refit. Used by the lane's
 * borrower.
 */
final class LaneTables {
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
    RowPlan plan = seen == null ? task.plan() : task.plan().fittedTo(seen.facts());
    RowEncoder.Binding binding =
        last != null && plan.equals(last.binding.encoder().plan())
            ? last.binding
            : bind(block == null ? sender.newBlock(table) : block, plan, task);
    bound.put(table, new Bound(binding, seen));
    return binding;
  }

  /** Rows that may be dropped go on to the send loop, which keeps them as dead letters. */
  private static List<String> problems(String table, LaneSettings task, KnownTables.Entry seen) {
    if (seen == null || seen.facts() == null || task.options().dropsUnfitRows()) {
      return List.of();
    }
    RowPlan plan = task.plan().fittedTo(seen.facts());
    TableSpec spec =
        SenderSettings.table(task.options(), plan, table, TableSpec.OnMissingTable.FAIL);
    return new TableFit(spec, seen.facts()).problems();
  }

  private KnownTables.Entry see(String table, LaneSettings task, boolean recheck)
      throws InterruptedException {
    return recheck || task.plan().hasGuesses()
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
          column.isUnjudged() ? TableSpec.Origin.UNJUDGED : TableSpec.Origin.JUDGED;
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
