package org.questdbsf.spark.json.frame;

import java.util.Arrays;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.DesignatedRange;
import org.questdbsf.spark.write.encode.FieldWriters;
import org.questdbsf.spark.write.encode.RowEncoder;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Encodes a row as the sink would for a table that the options create, and sends nothing. The rules
 * of values thus stay in one place. No server is asked, so that a micro-batch that is repeated in
 * an outage accepts the same rows. Not thread-safe.
 */
final class TrialEncoder {
  private static final long MAX_SYMBOL_BYTES = 1 << 20;

  private final SfOptions options;
  private final int maxNameBytes;
  private final RowPlan plan;
  private final TableBlock block;
  private final RowEncoder.Binding binding;
  private final ColumnBuffer[] cells;

  TrialEncoder(FlatSchema flat, SfOptions options) {
    this.options = options;
    this.maxNameBytes = options.number(SfOption.MAX_NAME_LEN).orElseThrow().intValue();
    this.plan = SchemaCheck.plan(options, storable(flat), null).fittedTo(null);
    String table = options.text(SfOption.TABLE).orElse("TABLE");
    this.block = new TableBlock(table, new SymbolDictionary(), maxNameBytes);
    RowPlan.ColumnPlan time = plan.designated();
    DesignatedRange range =
        time == null
            ? null
            : new DesignatedRange(
                time.target().type(), new RetentionFloor(), LaneSettings.Times.ALL);
    this.binding = new RowEncoder(plan, options).bind(block, range);
    this.cells = new ColumnBuffer[flat.schema().length()];
    for (int i = 0; i < plan.columns().size(); i++) {
      cells[plan.columns().get(i).ordinal()] = binding.columns()[i];
    }
    if (time != null && !plan.hasConstantTime()) {
      cells[time.ordinal()] = binding.designated();
    }
  }

  /** Hides the columns that no table could take, because a later step may convert or drop them. */
  private StructType storable(FlatSchema flat) {
    StructField[] columns = flat.schema().fields();
    String time = options.text(SfOption.TIMESTAMP).map(Names::fold).orElse(null);
    for (SchemaCheck.ColumnMatch match : SchemaCheck.columns(options, flat.schema(), null)) {
      String name = match.column().name();
      int at = Arrays.asList(columns).indexOf(match.column());
      boolean lacksType =
          match.fault() != null && SparkType.of(match.column().dataType()).valueKind() == null;
      boolean lacksName =
          !flat.isInMessage(at) && Names.columnFault(name, maxNameBytes).isPresent();
      if ((lacksType || lacksName) && !Names.fold(name).equals(time)) {
        columns[at] = DataTypes.createStructField(name, DataTypes.NullType, true);
      }
    }
    return new StructType(columns);
  }

  /** Has in row 0 the last value of a column of the flat schema; null if it is not written. */
  ColumnBuffer cell(int ordinal) {
    return cells[ordinal];
  }

  /** Throws {@link RowFault} if the sink would refuse a row of the flat schema. */
  void encode(InternalRow row) {
    block.cancelRow();
    SymbolDictionary symbols = block.dictionary();
    if (symbols.encodedBytes(0, symbols.size()) > MAX_SYMBOL_BYTES) {
      block.moveTo(new SymbolDictionary());
    }
    if (plan.tableOrdinal() >= 0) {
      checkTable(row);
    }
    binding.encoder().fill(row, binding);
  }

  private void checkTable(InternalRow row) {
    try {
      if (row.isNullAt(plan.tableOrdinal())) {
        throw FieldWriters.invalid("the value is null; it must name a table");
      }
      UTF8String name = row.getUTF8String(plan.tableOrdinal());
      if (!Arrays.equals(Names.table(name.toString(), maxNameBytes), name.getBytes())) {
        throw FieldWriters.invalid("the table's name is not valid UTF-8; rename it");
      }
    } catch (SfException e) {
      String column = options.get(SfOption.TABLE_COLUMN);
      throw new RowFault(
          e.code(), null, column, "column '" + column + "' (table_column): " + e.detail(), e);
    }
  }
}
