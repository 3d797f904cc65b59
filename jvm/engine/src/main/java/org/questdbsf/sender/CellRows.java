package org.questdbsf.sender;

import org.questdbsf.admission.TableRules;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * Fills rows whose values may have another type from one row to the next. Producer's thread only.
 *
 * <p>A column of a block has one type. As long as a table's values agree with it, they are stored
 * as they are, and the send loop converts them. From the first one that does not, the table's
 * values are converted here, so that its rows still share blocks. If the table is unknown, as in an
 * outage, no common type is safe: 20 and 20.0 are different texts. The row then begins another
 * block, and so another frame, and keeps its own types. So does a row that cannot be converted,
 * which leaves its refusal to the usual checks.
 */
final class CellRows {
  private final RowWriter writer;
  private final PlainTables tables; // null if the caller supplied the admission check

  /** The first value of a row that was not written. */
  private record Fault(Cell cell, SfException error) {}

  CellRows(RowWriter writer, PlainTables tables) {
    this.writer = writer;
    this.tables = tables;
  }

  /** Sets the values of the open row, or throws as {@link Row} does. */
  void fill(String table, Cell[] cells) throws InterruptedException {
    MixedColumns mixed = writer.mixedColumns(false);
    if (mixed == null) {
      Fault fault = put(cells, null, null);
      if (fault == null) {
        return;
      } else if (!mayBeOfMixture(fault)) {
        throw fault.error;
      }
      writer.restart(false);
      mixed = writer.mixedColumns(true);
    }
    if (!putConverted(table, cells, mixed) && put(cells, null, null) != null) {
      writer.restart(true);
      Fault fault = put(cells, null, null);
      if (fault != null) {
        throw fault.error;
      }
    }
  }

  /** The first value of a block also fixes a decimal's scale and an array's dimensions. */
  private static boolean mayBeOfMixture(Fault fault) {
    QwpType type = fault.cell.type;
    return fault.error.code() == ErrorCode.TYPE_CONFLICT
        || fault.error.code() == ErrorCode.VALUE_INVALID
            && (type == QwpType.DECIMAL256 || type == QwpType.DOUBLE_ARRAY);
  }

  /** If this returns false, the row is empty and in the table's last block. */
  private boolean putConverted(String table, Cell[] cells, MixedColumns mixed)
      throws InterruptedException {
    TableRules rules = rules(table, cells, false);
    if (rules != null && put(cells, rules, mixed) == null) {
      return true;
    }
    mixed.note(writer.restart(false));
    Fault fault = rules == null ? null : putInAnyBlock(cells, rules, mixed);
    if (fault != null && isOfNewColumn(fault, rules, mixed)) {
      rules = rules(table, cells, true); // the column may be there by now
      fault = rules == null ? null : putInAnyBlock(cells, rules, mixed);
      if (fault != null && isOfNewColumn(fault, rules, mixed)) {
        throw conflict(table, fault, mixed.converter(rules, fault.cell.name));
      }
    }
    return rules != null && fault == null;
  }

  private Fault putInAnyBlock(Cell[] cells, TableRules rules, MixedColumns mixed) {
    if (put(cells, rules, mixed) == null) {
      return null;
    }
    writer.restart(true);
    Fault fault = put(cells, rules, mixed);
    if (fault != null) {
      writer.restart(false);
    }
    return fault;
  }

  /** Whether a value does not fit the type that earlier rows are about to give its column. */
  private static boolean isOfNewColumn(Fault fault, TableRules rules, MixedColumns mixed) {
    String name = fault.cell.name;
    return fault.error.code() == ErrorCode.VALUE_INVALID
        && rules.nameOf(name) == null
        && mixed.converter(rules, name) != null;
  }

  private static SfException conflict(String table, Fault fault, ColumnConverter converter) {
    Cell cell = fault.cell;
    String place =
        "table '%s', %s"
            .formatted(
                table, cell.designated ? "designated timestamp" : "column '" + cell.name + "'");
    return cell.type == converter.target().type()
        ? SfException.at(ErrorCode.VALUE_INVALID, place, fault.error.fault())
        : SfException.at(
            ErrorCode.TYPE_CONFLICT,
            place,
            ("%s, the type that its first value gives the new column; create the column with a type"
                    + " that holds all its values")
                .formatted(fault.error.fault()));
  }

  /** Converts the values unless {@code rules} is null. A fault leaves the row partly set. */
  private Fault put(Cell[] cells, TableRules rules, MixedColumns mixed) {
    for (int i = 0; i < cells.length; i++) {
      Cell cell = cells[i];
      try {
        if (cell.type == null) {
          writer.giveNull(cell.name);
        } else {
          put(cell, rules == null ? null : mixed.converter(rules, cell.name));
        }
      } catch (SfException e) {
        return new Fault(cell, e);
      }
    }
    return null;
  }

  private void put(Cell cell, ColumnConverter converter) {
    QwpType type = converter == null ? cell.type : MixedColumns.bufferType(converter);
    ColumnBuffer out = cell.designated ? writer.designated(type) : writer.column(cell.name, type);
    if (converter == null) {
      cell.put(out);
      return;
    }
    if (converter.target().isText() && cell.isOrderedUnlikeText()) {
      throw ColumnConverter.invalid("the value would become text in " + converter.target().ddl());
    }
    cell.convert(converter, out);
    if (cell.isNan()) {
      writer.giveNull(cell.name);
    }
  }

  private TableRules rules(String table, Cell[] cells, boolean anew) throws InterruptedException {
    Cell last = cells[cells.length - 1];
    long perMicro = last.type == QwpType.TIMESTAMP_NANOS ? 1000 : 1;
    long micros = last.designated ? last.bits / perMicro : Long.MAX_VALUE;
    return tables == null ? null : tables.rules(table, micros, anew);
  }
}
