package org.questdbsf.metadata;

import java.io.Serializable;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.StandIns;

/**
 * The Spark type from which a column of times or texts was created.
 *
 * @param sparkType Spark's DDL name in upper case, such as {@code DATE}, {@code TIMESTAMP_NTZ(7)},
 *     {@code CHAR(3)} or {@code STRING COLLATE UTF8_LCASE}
 * @param zone the zone in which the column's wall-clock times are stored; {@code UTC} for all other
 *     types. A date is stored as midnight there
 * @param fault why the entry must not be used, with its table, its column and the cure; or null
 */
public record RecordedType(String sparkType, String zone, String fault) implements Serializable {
  private static final Pattern TIME = Pattern.compile("DATE|TIMESTAMP(_[LN]TZ(\\([789]\\))?)?");
  private static final Pattern TEXT =
      Pattern.compile("(?:STRING|(?:VAR)?CHAR\\((\\d{1,10})\\))(?: COLLATE [\\w.]+)?");

  public RecordedType(String sparkType, String zone) {
    this(sparkType, zone, null);
  }

  /** Whether the column holds days. */
  public boolean isDate() {
    return sparkType.equals("DATE");
  }

  /** Whether the column holds timestamps without a time zone, of any precision. */
  public boolean isWallClock() {
    return sparkType.startsWith("TIMESTAMP_NTZ");
  }

  public boolean isTime() {
    return TIME.matcher(sparkType).matches();
  }

  public boolean isText() {
    return TEXT.matcher(sparkType).matches();
  }

  /** The n of {@code CHAR(n)} or {@code VARCHAR(n)}. */
  public OptionalLong length() {
    Matcher text = TEXT.matcher(sparkType);
    return text.matches() && text.group(1) != null
        ? OptionalLong.of(Long.parseLong(text.group(1)))
        : OptionalLong.empty();
  }

  /** Whether shorter texts are filled up with spaces. */
  public boolean isPadded() {
    return sparkType.startsWith("CHAR");
  }

  /**
   * Returns this type.
   *
   * @throws SfException TABLE_MISMATCH if it has a fault
   */
  public RecordedType orThrow() {
    if (fault != null) {
      throw new SfException(ErrorCode.TABLE_MISMATCH, fault + ".");
    }
    return this;
  }

  /** Returns a copy whose fault says that the entry of this column is damaged, and how. */
  public RecordedType damaged(TableDescription table, String column, String how) {
    return new RecordedType(
        sparkType,
        zone,
        ("the recorded type of column '%s' of table '%s' is damaged: %s. Correct its row in"
                + " questdb_sf_types, or set record_types=off and read it with column_types")
            .formatted(column, StandIns.shown(table.name()), how));
  }
}
