package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.qwp.Names;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;

/**
 * Keeps track of the columns that one lane has written to each table, so that whoever sends the
 * rows can check the table first. That is the sender's background thread (the <em>send loop</em>),
 * or a later process if the log is on disk. Not thread-safe.
 *
 * <p>A lane is a sender with its log of unacknowledged rows, which one task uses at a time. The log
 * holds the rows in groups called frames. A <em>plan</em> says how a task encodes each column. A
 * table's set of columns only grows, because frames of an earlier plan may still be in the log. A
 * {@link TableSpec} says what the frames require of their table.
 */
final class DeclaredColumns {
  private final Sender sender;

  /** Holds the specs against which the send loop checks the tables. */
  private final TableCheck check;

  /** By lower-case table name: every column that a frame of this lane may have. */
  private final Map<String, Set<TableSpec.Column>> declared = new HashMap<>();

  /** Whether the declared tables or columns have changed since {@link #saveSpecs}. */
  private boolean hasUnsavedSpecs;

  DeclaredColumns(Sender sender, TableCheck check) {
    this.sender = sender;
    this.check = check;
  }

  /**
   * Tells the send loop which columns the table's frames may hold, including those of earlier
   * plans.
   */
  void declare(TableSpec spec, RowPlan plan) {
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
    // The spec also names the time zones of any times that the sender has yet to convert.
    boolean hasZonesToSave = !spec.uncastZones().isEmpty();
    if (haveChanged(columns, spec, plan) || hasZonesToSave) {
      hasUnsavedSpecs = true;
    }
    declared.put(name, columns);
  }

  /** Whether a table's columns differ from those that are saved, or already due to be saved. */
  private boolean haveChanged(Set<TableSpec.Column> columns, TableSpec spec, RowPlan plan) {
    Set<TableSpec.Column> before = declared.get(Names.fold(spec.table()));
    if (before != null) {
      return !columns.equals(before);
    }
    // If the options name the table, its initial spec was saved when the lane opened.
    boolean savedAtOpen = plan.table() != null;
    return !savedAtOpen || !columns.equals(Set.copyOf(spec.columns()));
  }

  /**
   * Saves the declared tables and columns beside a log on disk, for a later process that may have
   * to send its frames. Call this before appending a frame. The file is written whole, so all
   * tables declared since the last frame share one write.
   */
  void saveSpecs() {
    if (hasUnsavedSpecs) {
      sender.requireTables(check.required());
      hasUnsavedSpecs = false;
    }
  }

  /** Forgets the tables with these lower-case names, which the check has already forgotten. */
  void forget(Set<String> idle) {
    declared.keySet().removeIf(table -> idle.contains(Names.fold(table)));
    hasUnsavedSpecs = true;
  }

  int tableCount() {
    return declared.size();
  }
}
