package org.questdbsf.admission;

import java.io.Serializable;
import java.util.List;
import java.util.Optional;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * A text column that gets numbers, booleans or timestamps. No value is lost, but queries compare
 * them as text, so a write rejects it, or warns if it learns of it late.
 *
 * @param fix gives the column a type for these values
 */
public record TextColumn(TypeChange fix) implements Serializable {
  private static final Logger LOG = EscapingLogger.of(TextColumn.class);
  private static final int SPARK_DIGITS = ColumnType.digits(QwpType.DECIMAL128);

  /** Empty unless the column is of text, and the values are numbers, booleans or timestamps. */
  public static Optional<TextColumn> of(
      String table, String column, List<String> dedupKeys, ColumnType type, ColumnType values) {
    ColumnType fitting = type.isText() ? typeFor(values) : null;
    // A SYMBOL is never inferred, so whoever has declared one for integers means them as IDs.
    if (fitting == null || (type.type() == QwpType.SYMBOL && fitting.type() == QwpType.LONG)) {
      return Optional.empty();
    }
    ColumnRole role = ColumnRole.among(dedupKeys, column);
    return Optional.of(new TextColumn(new TypeChange(table, column, role, type, fitting)));
  }

  /** The widest type of the values' kind, because the stored text may come from wider ones. */
  private static ColumnType typeFor(ColumnType values) {
    return switch (ValueKind.of(values.type())) {
      case BOOLEAN -> values;
      case INTEGER -> ColumnType.of(QwpType.LONG);
      case FLOAT, DOUBLE -> ColumnType.of(QwpType.DOUBLE);
      case DECIMAL -> roomy(values);
      case TIME -> values.type() == QwpType.DATE ? ColumnType.of(QwpType.TIMESTAMP) : values;
      case TEXT, CHAR, BINARY, UUID, LONG256, IPV4, GEOHASH, ARRAY -> null;
    };
  }

  /** SQL's 9.5 is a DECIMAL(2,1), and a frame tells only its scale, so neither sets a limit. */
  private static ColumnType roomy(ColumnType decimal) {
    int scale = Math.max(decimal.scale(), ColumnType.ROOMY_SCALE);
    if (decimal.precision() <= SPARK_DIGITS) {
      int before = decimal.precision() - decimal.scale();
      return ColumnType.ofDecimal(SPARK_DIGITS, Math.min(scale, SPARK_DIGITS - before));
    }
    return ColumnType.ofDecimal(
        scale == ColumnType.ROOMY_SCALE ? SPARK_DIGITS : decimal.precision(), scale);
  }

  /** Returns a copy whose fix also keeps stored fractions. */
  public TextColumn withFractions() {
    ColumnType to = ColumnType.of(QwpType.DOUBLE);
    return new TextColumn(new TypeChange(fix.table(), fix.column(), fix.role(), fix.from(), to));
  }

  /** Identifies the column, however its names are spelled. */
  public List<String> subject() {
    return List.of(Names.fold(fix.table()), Names.fold(fix.column()));
  }

  /**
   * Returns the warning.
   *
   * @param howToConfirm how a user who wants text says so; continues a sentence
   */
  public String warning(String howToConfirm) {
    boolean isBoolean = fix.to().type() == QwpType.BOOLEAN;
    boolean isNumber = !isBoolean && !fix.to().isTime();
    String values = isNumber ? "numbers" : isBoolean ? "booleans" : "timestamps";
    return ("Column '%s' of table '%s' is %s, so the %s that are written to it are stored and"
            + " compared as text%s. If that is intended, %s. Otherwise %s.")
        .formatted(
            fix.column(),
            StandIns.shown(fix.table()),
            fix.from().ddl(),
            values,
            isNumber ? ", in which 9 is greater than 10" : "",
            howToConfirm,
            fix.advice());
  }

  /** Logs the warning once in this process, for rows that no Spark driver warns of. */
  public void logOnce() {
    if (EngineContext.shared().warnOnce().isFirst(TextColumn.class, subject())) {
      WarningLog.warn(
          LOG, WarningCode.STORED_AS_TEXT, "{}", warning("write the values as strings"));
    }
  }
}
