package org.questdbsf.admission;

import java.io.Serializable;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.TooWide;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.StandIns;

/**
 * A change of a column's type that a warning or an error advises, with what it does to the stored
 * values.
 *
 * <p>QuestDB converts the stored values without an error, whatever they lose. It also converts the
 * frames that running writers have encoded for the old type, so a change that can lose values needs
 * the writers stopped. Such a change is never advised for a deduplication key. A materialized view
 * that uses the column keeps the old type, and a full refresh may only empty it. Before QuestDB
 * 10.4, any change also invalidates all views of the table.
 */
public record TypeChange(
    String table, String column, ColumnRole role, ColumnType from, ColumnType to)
    implements Serializable {
  private static final String VIEWS =
      "A materialized view that uses the column keeps the old type, and must be created again."
          + " Before QuestDB 10.4, the table's other views become invalid";

  /** The end of an error's message that says how to store its value; empty if no type helps. */
  public static String toStore(String table, String column, ColumnRole role, SfException fault) {
    return toStore(table, column, role, fault, false);
  }

  /**
   * As {@link #toStore(String, String, ColumnRole, SfException)}.
   *
   * @param byOption whether the column's type is from {@code column_types} or a default, so that
   *     the table may have another
   */
  public static String toStore(
      String table, String column, ColumnRole role, SfException fault, boolean byOption) {
    // QuestDB cannot change a designated timestamp, and its error names the alternatives.
    if (!(fault instanceof TooWide wide) || role == ColumnRole.DESIGNATED) {
      return "";
    }
    ColumnType wider = wide.wider().orElse(null);
    if (wider == null) {
      return "; QuestDB cannot widen the column for it, so write it to a new column";
    }
    String option =
        byOption
            ? "choose %s in column_types, and if the table has %s, "
                .formatted(wider.ddl(), wide.narrow().ddl())
            : "";
    return "; to store it, "
        + option
        + new TypeChange(table, column, role, wide.narrow(), wider).advice();
  }

  /** What to do, and at what cost. Continues a sentence, and has no final period. */
  public String advice() {
    String loss = loss();
    if (loss == null) {
      return "change the column in QuestDB: run %s. That keeps all stored values. %s"
          .formatted(statements(), VIEWS);
    }
    if (role == ColumnRole.KEY) {
      return ("use a new table in which the column is %s. The column is a deduplication key, and"
              + " converting it could make different keys equal")
          .formatted(to.ddl());
    }
    return "stop the table's writers and change the column in QuestDB: run %s. %s. %s"
        .formatted(statements(), loss, VIEWS);
  }

  private String statements() {
    // QuestDB converts a VARCHAR to a DECIMAL, but not a SYMBOL.
    boolean indirect = from.type() == QwpType.SYMBOL && kind(to) == ValueKind.DECIMAL;
    return (indirect ? alter(ColumnType.of(QwpType.VARCHAR)) + " and then " : "") + alter(to);
  }

  private String alter(ColumnType type) {
    return "ALTER TABLE %s ALTER COLUMN %s TYPE %s"
        .formatted(Sql.identifier(StandIns.shown(table)), Sql.identifier(column), type.ddl());
  }

  /** What happens to stored values; null if all are kept. */
  private String loss() {
    if (from.isText()) {
      return lossOfText();
    }
    if (to.type() == QwpType.TIMESTAMP_NANOS) {
      return "Stored timestamps outside the years 1678 to 2261 are corrupted, and Spark then reads"
          + " the column as a Long unless the read sets nanos";
    }
    return from.type() == QwpType.LONG && to.type() == QwpType.DOUBLE
        ? "Stored values beyond 2^53 (9007199254740992) in magnitude are rounded"
        : null;
  }

  private String lossOfText() {
    String notTime =
        "Stored text that is not an ISO 8601 timestamp becomes null, text without an offset is"
            + " taken as UTC, and ";
    return switch (kind(to)) {
      case BOOLEAN ->
          "Stored nulls and all text other than 'true' become false, and a BOOLEAN column rejects"
              + " later nulls";
      case INTEGER ->
          "Stored text that is not an integer becomes null, also 9.5 or 10.0, and leading zeros are"
              + " lost";
      case FLOAT, DOUBLE ->
          "Stored text that is not a number becomes null, digits beyond the 15th may be rounded,"
              + " and leading zeros are lost";
      case DECIMAL ->
          "Stored text that is not a number, or has more digits than that type holds, becomes null,"
              + " and leading zeros are lost";
      case TIME ->
          to.type() == QwpType.TIMESTAMP_NANOS
              ? notTime + "timestamps outside the years 1678 to 2261 are lost"
              : notTime + "digits beyond microseconds are lost";
      case TEXT, CHAR, BINARY, UUID, LONG256, IPV4, GEOHASH, ARRAY ->
          throw new IllegalStateException("no advice converts text to " + to.ddl());
    };
  }

  private static ValueKind kind(ColumnType type) {
    return ValueKind.of(type.type());
  }
}
