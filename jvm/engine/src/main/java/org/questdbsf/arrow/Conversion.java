package org.questdbsf.arrow;

import org.questdbsf.admission.ColumnRules;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * A request to store an Arrow column as a QuestDB type other than that of its Arrow layout. The
 * result then meets the rules of the table's column, as any other block does.
 */
public final class Conversion {
  final ColumnConverter converter;
  private final String label;
  private final boolean hasUnit;

  /**
   * Reads the caller's choice.
   *
   * @param unit of integers that become times, or null
   * @param label table, column and Arrow type, for messages
   * @throws SfException TYPE_UNSUPPORTED if QuestDB has no such type
   */
  public Conversion(String type, String unit, String label) {
    this.label = label;
    this.hasUnit = unit != null;
    ColumnType target;
    try {
      target = ColumnType.parse(type, label);
    } catch (SfException e) {
      throw new SfException(ErrorCode.TYPE_UNSUPPORTED, e.detail(), e);
    }
    if (ValueKind.of(target.type()) == ValueKind.DECIMAL && target.precision() == 0) {
      throw unsupported(type + " needs a precision and a scale here, as in DECIMAL(18,3)");
    }
    this.converter =
        ColumnRules.of("", target)
            .converter("", hasUnit ? ConversionRules.PLAIN.withUnit(unit) : ConversionRules.PLAIN);
  }

  private Conversion(ColumnConverter converter, String label, boolean hasUnit) {
    this.converter = converter;
    this.label = label;
    this.hasUnit = hasUnit;
  }

  /** Returns a copy for the designated timestamp. */
  Conversion designated() {
    return new Conversion(converter.designated(), label, hasUnit);
  }

  /** Throws TYPE_UNSUPPORTED if no value of this kind can be converted. */
  void requireFit(ValueKind kind) {
    if (!kind.fits(converter.target().type())) {
      throw unsupported(
          "it cannot become "
              + converter.target().ddl()
              + "; cast it, or name another type in types");
    }
  }

  /** Adds the argument of {@code write()} that would help, if there is one. */
  String withRemedy(String fault, ValueKind kind, boolean isNull) {
    if (isNull && (kind == ValueKind.BOOLEAN || kind == ValueKind.INTEGER)) {
      return fault + ", or name the column in zero_for_null";
    }
    return !isNull && assumesUnit(kind) ? fault + "; timestamp_unit sets the unit" : fault;
  }

  /** Whether values of this kind become times in a unit that the caller has not given. */
  private boolean assumesUnit(ValueKind kind) {
    return !hasUnit && kind == ValueKind.INTEGER && converter.target().isTime();
  }

  private SfException unsupported(String why) {
    return SfException.at(ErrorCode.TYPE_UNSUPPORTED, label, why);
  }
}
