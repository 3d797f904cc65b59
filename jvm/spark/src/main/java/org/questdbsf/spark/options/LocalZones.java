package org.questdbsf.spark.options;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collection;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.qwp.Names;

/**
 * Decides in which zone a Date or a TimestampNTZ goes into a column that holds instants. Appends
 * and MERGE both ask it, so that they store one value at one instant.
 *
 * <p>A write uses UTC by default, whereas Spark casts and shows such a column in the session's
 * zone. Either may be what the stored rows have, so where the two differ, the user must choose.
 */
public record LocalZones(SfOptions options, ZoneId session) {
  /** A date is stored as midnight in UTC, whatever {@code ntz_zone} is. */
  public ZoneId zone(boolean isDate) {
    return isDate ? ZoneOffset.UTC : ZoneId.of(options.get(SfOption.NTZ_ZONE));
  }

  /** Whether the session or an option says that {@link #zone} is meant for this column. */
  public boolean isChosen(String column, boolean isDate) {
    boolean byOption = options.isSet(SfOption.NTZ_ZONE) && (!isDate || isUtc(zone(false)));
    return byOption
        || isUtc(session)
        || options.text(SfOption.COLUMN_TYPES).stream()
            .flatMap(text -> ColumnLists.typeNames(text).keySet().stream())
            .anyMatch(name -> Names.fold(name).equals(Names.fold(column)));
  }

  private static boolean isUtc(ZoneId zone) {
    return zone.normalized().equals(ZoneOffset.UTC);
  }

  /** Says why a column is not {@linkplain #isChosen chosen}, without a full stop. */
  public String problem(String column, boolean isDate) {
    return "column '%s' holds instants, but its new values are %s, which have no time zone"
        .formatted(column, isDate ? "dates" : "local times (TIMESTAMP_NTZ)");
  }

  /**
   * The whole sentences that follow {@link #problem} in the error of a MERGE or an UPDATE. These
   * once used another zone than appends, and either may have stored the rows. So no fix is safe to
   * paste, and the advice is how to find out.
   */
  public String howToChoose(String column, boolean isDate) {
    return ("The zone must be that of the stored rows, or rows are stored beside the ones that they"
            + " should replace. To find it, select a stored row in this session, and compare '%s'"
            + " with the value that it was written from. If they are equal, as after a MERGE or an"
            + " UPDATE, convert the new values to TIMESTAMP with CAST. If they differ by the offset"
            + " of %s, as after an append, %s.")
        .formatted(
            column,
            session,
            isDate || options.isSet(SfOption.NTZ_ZONE)
                ? "name the column as a %s in the catalog's column_types"
                    .formatted(isDate ? "DATE" : "TIMESTAMP")
                : "set the catalog's ntz_zone to UTC");
  }

  /** As {@link #howToChoose}, for a write. The first fix keeps the zone that it has used so far. */
  public String fix(String column, boolean isDate) {
    String inUtc =
        isDate // with ntz_zone, reads would return instants, which equal no date in this session
            ? ("midnight in UTC, which appends have used by default, set column_types='%s DATE' on"
                    + " the write and on each read of this table, or on the catalog while you use"
                    + " this table. Reads then return dates")
                .formatted(column)
            : "UTC, which appends have used by default, set ntz_zone=UTC on the write or the"
                + " catalog";
    return ("Choose the zone that the stored rows have. For %s. For %s, the session's zone, which"
            + " MERGE and UPDATE have used, %sconvert the values with CAST(... AS TIMESTAMP). With"
            + " the other zone, rows are stored beside the ones that they should replace.")
        .formatted(inUtc, session, isDate ? "" : "set ntz_zone=%s, or ".formatted(session));
  }

  /** The first fix of {@link #fix}. */
  public static AdvisedSettings inUtc(String column, boolean isDate) {
    return isDate
        ? AdvisedSettings.of(SfOption.COLUMN_TYPES.key(), column + " DATE")
        : AdvisedSettings.of(SfOption.NTZ_ZONE.key(), "UTC");
  }

  /** Whether a table with these deduplication keys rejects a local time that occurs twice. */
  public static boolean rejectsRepeats(SfOptions options, Collection<String> keys) {
    boolean areUnique =
        KafkaKeys.areAmong(keys) || keys.stream().anyMatch(Names.ROW_ID::equalsIgnoreCase);
    return !keys.isEmpty()
        && !areUnique
        && !options.allowed().lifts(ErrorCode.AMBIGUOUS_LOCAL_TIME);
  }
}
