package org.questdbsf.qwp.encode;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.StandIns;

/** Builds column errors that name the location of a value and its fault. */
final class CellLocation {
  private final TableBlock block;
  private final String name;
  private final QwpType type;
  private long sourceRow = -1;

  CellLocation(TableBlock block, String name, QwpType type) {
    this.block = block;
    this.name = name;
    this.type = type;
  }

  /** Sets the source row number for later errors. A negative number selects the current row. */
  CellLocation atSourceRow(long number) {
    sourceRow = number;
    return this;
  }

  SfException invalid(String fault) {
    return error(ErrorCode.VALUE_INVALID, fault);
  }

  /** The error for an integer outside the column's range. */
  SfException outOfRange(String value, long min, long max) {
    if (min > max) {
      return typeConflict("an integer");
    }
    String hint = name.isEmpty() ? ", the timestamps that QuestDB accepts (from 1970 on)" : "";
    return invalid("%s is not between %s and %s%s".formatted(value, min, max, hint));
  }

  /** The error for an infinity, which QuestDB stores but reads as null. */
  SfException infinite(double value) {
    return invalid(value + " is read by QuestDB as null; use NaN or null for a missing value");
  }

  /** The error for a CHAR that is a surrogate. */
  SfException loneSurrogate(char value) {
    return invalid(
        String.format("U+%04X is half of a surrogate pair, not a character", (int) value));
  }

  SfException notUtf8(int at) {
    return invalid("the text is not UTF-8 at byte " + at);
  }

  SfException typeConflict(String given) {
    return error(ErrorCode.TYPE_CONFLICT, given + " was given; convert it, or use another column");
  }

  SfException error(ErrorCode code, String fault) {
    return SfException.at(code, toString(), fault);
  }

  /** The column, its type, the table and the row. */
  @Override
  public String toString() {
    String what = name.isEmpty() ? "designated timestamp" : "column '" + name + "'";
    String row = sourceRow < 0 ? block.rows() + " of the batch" : Long.toString(sourceRow);
    return "%s (%s) of table '%s', row %s"
        .formatted(what, type, StandIns.shown(block.table()), row);
  }
}
