package org.questdbsf.spark.encode;

import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.error.SfException;
import org.questdbsf.fit.ColumnFit;
import org.questdbsf.fit.ColumnType;
import org.questdbsf.fit.FitRules;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.encode.FieldWriters.LongReader;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.SparkType;

/**
 * Writes rows into a {@link TableBlock}: one small function per column, created once per lane from
 * the {@link RowPlan}; no boxing and no allocation per row. A row that cannot be written leaves no
 * trace. Not thread-safe.
 */
public final class RowEncoder {
  private final RowPlan plan;
  private final int[] ordinals;
  private final FieldWriter[] writers;
  private final ColumnFit[] judgesNull; // null where a null needs no judgement
  private final LongReader designated;

  public RowEncoder(RowPlan plan, SfOptions options) {
    this.plan = plan;
    List<ColumnPlan> columns = plan.columns();
    this.ordinals = new int[columns.size()];
    this.writers = new FieldWriter[columns.size()];
    this.judgesNull = new ColumnFit[columns.size()];
    FitRules rules = SenderSettings.rules(options);
    for (int i = 0; i < ordinals.length; i++) {
      ColumnPlan column = columns.get(i);
      ordinals[i] = column.ordinal();
      ColumnFit fit = new ColumnFit(column.name(), column.target(), rules);
      writers[i] = FieldWriters.of(column, fit, options);
      judgesNull[i] = column.target().hasNull() || column.isUnjudged() ? null : fit;
    }
    ColumnPlan time = plan.designated();
    this.designated =
        time == null
            ? null
            : TimeWriters.designated(
                SparkType.of(time.source()),
                new ColumnFit(time.name(), time.target(), rules),
                options);
  }

  public RowPlan plan() {
    return plan;
  }

  /** The columns of one block, in the order of the plan. */
  public record Binding(
      RowEncoder encoder,
      TableBlock block,
      ColumnBuffer[] columns,
      ColumnBuffer designated,
      DesignatedRange range) {}

  /** Adds the plan's columns to a block, which may then be filled by {@link #fill}. */
  public Binding bind(TableBlock block, DesignatedRange range) {
    ColumnBuffer[] columns = new ColumnBuffer[ordinals.length];
    for (int i = 0; i < columns.length; i++) {
      ColumnPlan column = plan.columns().get(i);
      columns[i] = block.column(column.name(), column.target().type());
      if (column.isUnjudged()) {
        columns[i].keepUnjudged();
      } else if (column.choice() == RowPlan.Choice.GUESSED
          && ColumnType.digits(column.target().type()) > 0) {
        columns[i].expectScale(column.target().scale());
      }
    }
    ColumnBuffer time =
        plan.designated() == null ? null : block.designated(plan.designated().target().type());
    return new Binding(this, block, columns, time, range);
  }

  /**
   * Fills the block's current row. The caller must then end the row.
   *
   * @throws RowFault if a value cannot be written; names table, column and value, and leaves the
   *     block unchanged
   */
  public void fill(InternalRow row, Binding to) {
    int at = -1;
    try {
      for (int i = 0; i < ordinals.length; i++) {
        at = i;
        int ordinal = ordinals[i];
        if (!row.isNullAt(ordinal)) {
          writers[i].write(row, ordinal, to.columns[i]);
        } else if (judgesNull[i] != null) {
          judgesNull[i].putNull();
        }
      }
      at = ordinals.length;
      if (designated != null) {
        fillTime(row, to);
      }
    } catch (SfException e) {
      to.block.cancelRow();
      throw located(e, at, to);
    }
  }

  private void fillTime(InternalRow row, Binding to) {
    int ordinal = plan.designated().ordinal();
    if (row.isNullAt(ordinal)) {
      throw FieldWriters.invalid("the designated timestamp is null");
    }
    long time = designated.read(row, ordinal);
    to.range.check(time);
    to.designated.putLong(time);
  }

  /** Drops the block-relative row number from an error. The task adds its own row number. */
  private RowFault located(SfException e, int at, Binding to) {
    ColumnPlan column = at < ordinals.length ? plan.columns().get(at) : plan.designated();
    String table = to.block.table();
    String name = column.name();
    String message = "table '" + table + "', column '" + name + "': " + e.fault();
    return new RowFault(e.code(), table, name, message, e);
  }
}
