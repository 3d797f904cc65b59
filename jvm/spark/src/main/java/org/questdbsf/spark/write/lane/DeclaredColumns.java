package org.questdbsf.spark.write.lane;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.qwp.Names;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Keeps track of the columns that one {@linkplain org.questdbsf.spark lane} has written to each
 * table, so that whoever sends the rows can check the table first. That is the sender's background
 * thread (the <em>send loop</em>), or a later process if the log is on disk. Not thread-safe.
 *
 * <p>A table's set of columns only grows, because older frames may still be in the log. A
 * <em>spec</em> says what the rows require of a table, such as these columns.
 */
final class DeclaredColumns {
  private final Sender sender;

  /** Holds the specs against which the send loop checks the tables. */
  private final TableCheck check;

  /** By lower-case table name: every column that a frame of this lane may have. */
  private final Map<String, Set<TableSpec.Column>> declared = new HashMap<>();

  /** Whether the declared tables or columns have changed since {@link #saveSpecs}. */
  private boolean hasUnsavedSpecs;

  /** The folded names of the tables whose values the send loop must check. */
  private final Set<String> unchecked = new HashSet<>();

  DeclaredColumns(Sender sender, TableCheck check) {
    this.sender = sender;
    this.check = check;
  }

  /**
   * Tells the send loop which columns the table's frames may hold, including earlier frames.
   *
   * @param spec what the write's settings require of the table
   * @param plan the columns as this task encodes them
   */
  void declare(TableSpec spec, RowPlan plan) {
    String name = Names.fold(spec.table());
    Set<TableSpec.Column> columns = unionOfColumns(name, spec, plan);
    registerWithSendLoop(spec, columns);
    // A spec may also name time zones, in which whoever sends the rows must convert timestamps.
    // The zones are not compared, so such a spec is always saved.
    boolean changesCheck =
        spec.rules().unchecked() != null ? unchecked.add(name) : unchecked.remove(name);
    boolean hasTimeZones = !spec.uncastZones().isEmpty();
    if (haveChanged(columns, spec, plan) || hasTimeZones || changesCheck) {
      hasUnsavedSpecs = true;
    }
    declared.put(name, columns);
  }

  private Set<TableSpec.Column> unionOfColumns(String name, TableSpec spec, RowPlan plan) {
    Set<TableSpec.Column> columns = new LinkedHashSet<>(spec.columns());
    columns.addAll(declared.getOrDefault(name, Set.of()));
    for (ColumnPlan column : plan.columns()) {
      columns.add(toSpecColumn(column));
    }
    return columns;
  }

  private void registerWithSendLoop(TableSpec spec, Set<TableSpec.Column> columns) {
    check.require(spec.with(List.copyOf(columns), spec.designatedType()));
  }

  private static TableSpec.Column toSpecColumn(ColumnPlan column) {
    // Unchecked: the type is a guess, and some values may only fit the table's real type.
    TableSpec.Origin origin =
        column.isUnchecked() ? TableSpec.Origin.UNCHECKED : TableSpec.Origin.CHECKED;
    return new TableSpec.Column(
        column.name(), column.target().type(), column.target().ddl(), origin);
  }

  /** Whether a table's columns differ from those that are saved, or already due to be saved. */
  private boolean haveChanged(Set<TableSpec.Column> columns, TableSpec spec, RowPlan plan) {
    Set<TableSpec.Column> before = declared.get(Names.fold(spec.table()));
    if (before != null) {
      return !columns.equals(before);
    }
    boolean rowsNameTheirTables = plan.table() == null;
    if (rowsNameTheirTables) {
      return true;
    }
    // The write has one table, whose initial spec was saved when the lane opened.
    return !columns.equals(Set.copyOf(spec.columns()));
  }

  /**
   * Saves the declared tables and columns beside a log on disk, for a later process that may have
   * to send its frames. Call this before appending a frame. The file is written whole, so all
   * tables declared since the last frame share one write.
   */
  void saveSpecs() {
    if (hasUnsavedSpecs) {
      sender.requireTables(check.required()); // writes the file
      hasUnsavedSpecs = false;
    }
  }

  /** Forgets the tables with these lower-case names, which the check has already forgotten. */
  void forget(Set<String> idle) {
    declared.keySet().removeAll(idle);
    unchecked.removeAll(idle);
    hasUnsavedSpecs = true;
  }

  int tableCount() {
    return declared.size();
  }
}
