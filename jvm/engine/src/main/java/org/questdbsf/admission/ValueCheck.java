package org.questdbsf.admission;

import java.util.function.BiConsumer;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;

/**
 * Tries single values on a column that does not take every value of their type. That is much faster
 * than converting a frame of one row. Not thread-safe.
 */
public final class ValueCheck {
  private final QwpType source;
  private final ColumnRules rules;
  private final ColumnConverter converter;
  private TableBlock scratch; // from the first value on; it never gets a row
  private ColumnBuffer out;

  ValueCheck(QwpType source, ColumnRules rules, ColumnConverter converter) {
    this.source = source;
    this.rules = rules;
    this.converter = converter;
  }

  /**
   * Whether the column certainly takes a value. If not, the conversion of its frame decides.
   *
   * @param value puts it through a converter into a buffer
   */
  public boolean passes(QwpType type, BiConsumer<ColumnConverter, ColumnBuffer> value) {
    // Its block may hold a converted value, or a decimal with more zeros and so a longer text.
    if (type != source || ColumnType.digits(type) > 0 && rules.type().isText()) {
      return false;
    }
    if (scratch == null) {
      QwpType target = rules.type().type();
      scratch = new TableBlock("scratch", new SymbolDictionary(1), Integer.MAX_VALUE);
      out = scratch.column("value", target == QwpType.SYMBOL ? QwpType.VARCHAR : target);
    }
    try {
      value.accept(converter, out);
      if (rules.holdsDays() && out.hasValue()) {
        rules.checkDay(out.microsAt(0));
      }
      return true;
    } catch (SfException e) {
      return false;
    } finally {
      scratch.cancelRow();
    }
  }
}
