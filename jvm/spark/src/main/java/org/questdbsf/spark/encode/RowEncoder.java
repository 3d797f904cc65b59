package org.questdbsf.spark.encode;

import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.encode.FieldWriters.LongReader;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;

/**
 * Writes rows into a {@link TableBlock}: one small function per column, created once per task from
 * the {@link RowPlan}; no boxing and no allocation per row. A row that cannot be written leaves no
 * trace. Not thread-safe.
 */
public final class RowEncoder {
  private final RowPlan plan;
  private final int[] ordinals;
  private final FieldWriter[] writers;
  private final boolean[] refuseNull;
  private final LongReader designated;

  public RowEncoder(RowPlan plan, SfOptions options) {
    this.plan = plan;
    List<ColumnPlan> columns = plan.columns();
    this.ordinals = new int[columns.size()];
    this.writers = new FieldWriter[columns.size()];
    this.refuseNull = new boolean[columns.size()];
    for (int i = 0; i < ordinals.length; i++) {
      ColumnPlan column = columns.get(i);
      ordinals[i] = column.ordinal();
      writers[i] = FieldWriters.of(column, options);
      refuseNull[i] = refusesNull(column.target().type(), options);
    }
    this.designated =
        plan.designated() == null ? null : TimeWriters.reader(plan.designated(), options);
  }

  private static boolean refusesNull(QwpType type, SfOptions options) {
    return switch (type) {
      case BOOLEAN -> options.is(SfOption.NULLS_BOOLEAN, "error");
      case BYTE -> options.is(SfOption.NULLS_BYTE, "error");
      case SHORT -> options.is(SfOption.NULLS_SHORT, "error");
      case CHAR -> options.is(SfOption.NULLS_CHAR, "error");
      default -> false;
    };
  }

  /** The columns of one block, in the order of the plan. */
  public record Binding(
      TableBlock block, ColumnBuffer[] columns, ColumnBuffer designated, DesignatedRange range) {}

  /** Adds the plan's columns to a block, which may then be filled by {@link #fill}. */
  public Binding bind(TableBlock block, DesignatedRange range) {
    ColumnBuffer[] columns = new ColumnBuffer[ordinals.length];
    for (int i = 0; i < columns.length; i++) {
      ColumnPlan column = plan.columns().get(i);
      columns[i] = block.column(column.name(), column.target().type());
    }
    ColumnBuffer time =
        plan.designated() == null ? null : block.designated(plan.designated().target().type());
    return new Binding(block, columns, time, range);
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
        } else if (refuseNull[i]) {
          throw nullRefused(plan.columns().get(i).target().type());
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

  private static SfException nullRefused(QwpType type) {
    return FieldWriters.invalid(
        "the value is null, which %s cannot store; set nulls_%s=zero to write zero"
            .formatted(type, type.name().toLowerCase(java.util.Locale.ROOT)));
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
