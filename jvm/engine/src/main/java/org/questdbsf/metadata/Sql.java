package org.questdbsf.metadata;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** Quotes names and text for QuestDB's SQL. */
public final class Sql {
  private Sql() {}

  /**
   * Quotes a name as an identifier.
   *
   * @throws SfException NAME_INVALID
   */
  public static String identifier(String name) {
    boolean control = name.chars().anyMatch(Character::isISOControl);
    if (name.isEmpty() || control || name.indexOf('"') >= 0) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          ("name '%s' is empty or has a double quote or control character; rename the column"
                  + " or table.")
              .formatted(name.replaceAll("\\p{Cntrl}", "?")));
    }
    return '"' + name + '"';
  }

  /** Quotes a string as a literal. */
  public static String literal(String value) {
    return "'" + value.replace("'", "''") + "'";
  }
}
