package org.questdbsf.spark.write.encode;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.DecimalType;
import org.questdbsf.admission.ColumnRules;
import org.questdbsf.admission.TypeChange;
import org.questdbsf.convert.ClockChange;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.TooWide;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.PackedColumns;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.LocalZones;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.write.encode.FieldWriters.LongReader;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Writes rows into a {@link TableBlock}: one small function per column, created once per lane from
 * the {@link RowPlan}; no boxing and no allocation per row. A row that cannot be written leaves no
 * trace. {@link #fillRun} gives the same result as {@link #fill}, faster. Not thread-safe.
 */
public final class RowEncoder {
  private final RowPlan plan;
  private final SfOptions options;
  private final boolean ofMessages;
  private final int[] ordinals;
  private final FieldWriter[] writers;
  private final ColumnConverter[] nullChecks; // null where a null needs no check
  private final LongReader designated; // null unless the rows have the timestamp
  private LongSupplier rowNumbers;
  private ClockChange change; // that repeats the designated timestamp which was just read

  public RowEncoder(RowPlan plan, SfOptions options) {
    this.plan = plan;
    this.options = options;
    this.ofMessages = options.isSet(SfOption.JSON_COLUMN);
    List<ColumnPlan> columns = plan.columns();
    this.ordinals = new int[columns.size()];
    this.writers = new FieldWriter[columns.size()];
    this.nullChecks = new ColumnConverter[columns.size()];
    ConversionRules rules = SenderSettings.rules(options);
    for (int i = 0; i < ordinals.length; i++) {
      ColumnPlan column = columns.get(i);
      ordinals[i] = column.ordinal();
      ColumnConverter converter = converter(column, rules);
      writers[i] = FieldWriters.of(column, converter, options);
      nullChecks[i] = column.target().hasNull() || column.isUnchecked() ? null : converter;
    }
    ColumnPlan time = plan.designated();
    this.designated =
        time == null || plan.hasConstantTime()
            ? null
            : TimeWriters.designated(
                time, converter(time, rules), options, found -> change = found);
  }

  private static ColumnConverter converter(ColumnPlan column, ConversionRules rules) {
    RecordedType recorded = column.cast() == null ? null : column.cast().type();
    return new ColumnRules(column.name(), column.target(), recorded)
        .converter(column.name(), rules);
  }

  /** Sets the source of a staging table's hidden column, for the task that has the lane. */
  public void numberWith(LongSupplier numbers) {
    rowNumbers = numbers;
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
      DesignatedRange range,
      Runs runs,
      Supplier<List<String>> dedupKeys) {}

  /** How runs fill a block: some columns in bulk, the others row by row. */
  public static final class Runs {
    private final PackedColumns packed;
    private final int[] others;
    private final boolean packsTime;

    private Runs(PackedColumns packed, int[] others, boolean packsTime) {
      this.packed = packed;
      this.others = others;
      this.packsTime = packsTime;
    }
  }

  /** As {@link #bind(TableBlock, DesignatedRange, Supplier)}, for rows that go to no table. */
  public Binding bind(TableBlock block, DesignatedRange range) {
    return bind(block, range, null);
  }

  /**
   * Adds the plan's columns to a block, which may then be filled by {@link #fill}.
   *
   * @param dedupKeys gives the table's current keys; null for rows that go to no table
   */
  public Binding bind(TableBlock block, DesignatedRange range, Supplier<List<String>> dedupKeys) {
    ColumnBuffer[] columns = new ColumnBuffer[ordinals.length];
    for (int i = 0; i < columns.length; i++) {
      ColumnPlan column = plan.columns().get(i);
      columns[i] = block.column(column.name(), column.target().type());
      if (column.isUnchecked()) {
        columns[i].keepUnchecked();
      } else if (column.choice() == RowPlan.Choice.GUESSED
          && ColumnType.digits(column.target().type()) > 0) {
        columns[i].expectScale(column.target().scale());
      }
    }
    ColumnBuffer time =
        plan.designated() == null ? null : block.designated(plan.designated().target().type());
    Runs runs = plan.tableOrdinal() < 0 ? runs(columns, time) : null;
    return new Binding(this, block, columns, time, range, runs, dedupKeys);
  }

  private Runs runs(ColumnBuffer[] columns, ColumnBuffer time) {
    // Pack all symbol columns or none, because symbol ids must be assigned in the order of cells.
    boolean packsSymbols =
        plan.columns().stream()
            .filter(column -> column.target().type() == QwpType.SYMBOL)
            .allMatch(column ->
                SparkType.of(column.source()) == SparkType.STRING && column.cast() == null);
    List<PackedColumns.Field> fields = new ArrayList<>();
    IntStream.Builder others = IntStream.builder();
    for (int i = 0; i < columns.length; i++) {
      PackedColumns.Field field =
          ordinals[i] == RowPlan.ROW_NUMBER
              ? null
              : FieldWriters.packed(plan.columns().get(i), columns[i], options);
      if (field != null && (packsSymbols || columns[i].type() != QwpType.SYMBOL)) {
        fields.add(field);
      } else {
        others.add(i);
      }
    }
    PackedColumns.Field timeField =
        designated == null ? null : FieldWriters.packed(plan.designated(), time, options);
    if (timeField != null) {
      fields.add(timeField);
    }
    return new Runs(new PackedColumns(fields), others.build().toArray(), timeField != null);
  }

  /**
   * Fills and ends the leading rows of a run. Stops before a row that may be refused, changed or
   * too large; {@link #fill} must check that one. Only for a plan with one table.
   *
   * @param maxRowBytes a size up to which a row is known to fit a frame
   * @return the number of rows ended
   */
  public int fillRun(RowRun rows, Binding to, long maxRowBytes) {
    Runs runs = to.runs;
    long room = maxRowBytes - rows.largest();
    if (to.block.rowBytes() > room) {
      return 0;
    }
    boolean byRow = runs.others.length > 0 || to.designated != null && !runs.packsTime;
    int plain = rows.readBy(runs.packed);
    int done = 0;
    try {
      for (; done < plain; done++) {
        if (!byRow) {
          finishPacked(done, to);
        } else if (!finishRow(rows.get(done), done, to, room)) {
          to.block.cancelRow();
          break;
        }
      }
    } catch (SfException e) {
      to.block.cancelRow(); // fill meets the same fault, and reports it
    } finally {
      runs.packed.keep(done);
      if (!byRow) {
        to.block.endRows(done);
      }
    }
    return done;
  }

  private static void finishPacked(int index, Binding to) {
    to.runs.packed.addSymbols(index);
    if (to.runs.packsTime) {
      to.range.check(to.runs.packed.time(index));
    }
  }

  /** Fills the columns that are not packed. Ends the row, unless it may be too large. */
  private boolean finishRow(InternalRow row, int index, Binding to, long room) {
    for (int column : to.runs.others) {
      fillColumn(row, column, to);
    }
    if (to.block.rowBytes() > room) {
      return false;
    }
    finishPacked(index, to);
    if (to.designated != null && !to.runs.packsTime) {
      fillTime(row, to);
    }
    to.block.endRow();
    return true;
  }

  /**
   * Fills the block's current row. The caller must then end the row.
   *
   * @throws RowFault if a value cannot be written; names table, column and value, and leaves the
   *     block unchanged
   */
  public void fill(InternalRow row, Binding to) {
    int at = 0;
    try {
      for (; at < ordinals.length; at++) {
        fillColumn(row, at, to);
      }
      if (to.designated != null) {
        fillTime(row, to);
      }
    } catch (SfException e) {
      to.block.cancelRow();
      throw located(e, row, at, to);
    }
  }

  private void fillColumn(InternalRow row, int column, Binding to) {
    int ordinal = ordinals[column];
    if (ordinal == RowPlan.ROW_NUMBER) {
      to.columns[column].putLong(rowNumbers.getAsLong());
    } else if (!row.isNullAt(ordinal)) {
      writers[column].write(row, ordinal, to.columns[column]);
    } else if (nullChecks[column] != null && ofMessages) {
      nullChecks[column].putNullOfMessage();
    } else if (nullChecks[column] != null) {
      nullChecks[column].putNull();
    }
  }

  private void fillTime(InternalRow row, Binding to) {
    if (designated == null) {
      to.range.check(HiddenTime.CONSTANT_VALUE);
      to.designated.putLong(HiddenTime.CONSTANT_VALUE);
      return;
    }
    int ordinal = plan.designated().ordinal();
    if (row.isNullAt(ordinal)) {
      throw FieldWriters.invalid("the designated timestamp is null");
    }
    change = null;
    long time = designated.read(row, ordinal);
    if (change != null
        && change.repeats()
        && to.dedupKeys != null
        && LocalZones.rejectsRepeats(options, to.dedupKeys.get())) {
      throw TimeWriters.repeated(change, ofMessages);
    }
    to.range.check(time);
    to.designated.putLong(time);
  }

  /** Drops the block-relative row number from an error. The task adds its own row number. */
  private RowFault located(SfException e, InternalRow row, int at, Binding to) {
    ColumnPlan column = at < ordinals.length ? plan.columns().get(at) : plan.designated();
    String table = to.block.table();
    String name = column.name();
    String message = "column '" + name + "': " + e.fault();
    if (at == ordinals.length && plan.hasConstantTime()) {
      return RowFault.inTable(e.code(), table, name, message, e, null);
    }
    Object value = valueOf(row, column);
    boolean advises = e instanceof TooWide || value instanceof BigDecimal;
    List<String> keys = advises && to.dedupKeys != null ? to.dedupKeys.get() : List.of();
    ColumnRole role = at < ordinals.length ? ColumnRole.among(keys, name) : ColumnRole.DESIGNATED;
    String widening =
        to.dedupKeys == null
            ? ""
            : TypeChange.toStore(table, name, role, e, column.choice() != RowPlan.Choice.FOUND);
    RowFault.Cell cell =
        value != null || row.isNullAt(column.ordinal())
            ? new RowFault.Cell(column, role, value, e, widening)
            : null;
    return RowFault.inTable(e.code(), table, name, message + widening, e, cell);
  }

  /** A copy of a text or a number with a fraction, since Spark reuses the row. Otherwise null. */
  private static Object valueOf(InternalRow row, ColumnPlan column) {
    int ordinal = column.ordinal();
    if (row.isNullAt(ordinal)) {
      return null;
    } else if (column.source() instanceof DecimalType type) {
      return row.getDecimal(ordinal, type.precision(), type.scale()).toJavaBigDecimal();
    }
    return switch (SparkType.of(column.source())) {
      case STRING -> row.getUTF8String(ordinal).toString();
      case FLOAT, DOUBLE -> row.get(ordinal, column.source());
      default -> null;
    };
  }
}
