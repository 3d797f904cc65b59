package org.questdbsf.sender;

import java.util.HashMap;
import java.util.Map;
import org.questdbsf.admission.ColumnRules;
import org.questdbsf.admission.TableRules;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;

/**
 * The converters for a table whose rows have had several types in one column. A column that the
 * table lacks has the type of its first value, because the server will add it with that. Producer's
 * thread only.
 *
 * <p>While an outage hides the table, each change of a type begins a new frame instead, so that no
 * value is converted on a guess. If the column then turns out to be new, integers and floats make
 * it a DOUBLE, and any other mixture gives it the type of its first value.
 */
final class MixedColumns {
  private final Map<String, ColumnType> firstTypes = new HashMap<>(); // by folded name
  private final Map<String, ColumnConverter> converters = new HashMap<>();
  private TableRules table;

  /** Remembers the types of a block that another may replace. */
  void note(TableBlock block) {
    for (ColumnBuffer column : block.columns()) {
      if (column.type() == QwpType.GEOHASH) {
        continue; // only a conversion makes one, so it is no first type
      }
      int digits = ColumnType.digits(column.type());
      firstTypes.putIfAbsent(
          Names.fold(column.name()),
          digits > 0
              ? new ColumnType(column.type(), digits, column.parameter())
              : new ColumnType(column.type(), column.parameter(), 0));
    }
    if (block.designatedType() != null) {
      firstTypes.putIfAbsent("", ColumnType.of(block.designatedType()));
    }
  }

  /** Null if a column's values are to keep their own types. */
  ColumnConverter converter(TableRules now, String column) {
    if (!now.equals(table)) {
      table = now;
      converters.clear();
    }
    return converters.computeIfAbsent(column, this::create);
  }

  /** Recorded types are left to the check and the send loop, which see every row. */
  private ColumnConverter create(String column) {
    ColumnRules rules = table.column(column);
    ColumnType type =
        rules != null
            ? rules.type()
            : table.nameOf(column) == null ? firstTypes.get(Names.fold(column)) : null;
    // A buffer of CHAR could not show that a row has left out a DEDUP key.
    return type == null || type.type() == QwpType.CHAR
        ? null
        : ColumnRules.of(column, type).converter(column, ConversionRules.PLAIN);
  }

  /** The type of the buffer for a converter's values. Small integers would have no null. */
  static QwpType bufferType(ColumnConverter converter) {
    QwpType type = converter.target().type();
    return type == QwpType.BYTE || type == QwpType.SHORT ? QwpType.LONG : type;
  }
}
