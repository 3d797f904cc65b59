package org.questdbsf.admission;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.qwp.QwpType;

/**
 * What one column takes. Every way of writing gets its converters here, so that all apply the same
 * rules.
 *
 * @param recorded the Spark type from which the column was created; null if it has none, or if the
 *     write ignores it
 */
public record ColumnRules(String name, ColumnType type, RecordedType recorded) {
  /** The rules of a column that has only its type. */
  public static ColumnRules of(String name, ColumnType type) {
    return new ColumnRules(name, type, null);
  }

  /**
   * Creates a converter, which also enforces a recorded length.
   *
   * @param field the name by which the user's settings know the values
   * @throws org.questdbsf.error.SfException TABLE_MISMATCH if the recorded type is damaged
   */
  public ColumnConverter converter(String field, ConversionRules settings) {
    return new ColumnConverter(field, type, settings, RecordedCast.lengthOf(recorded));
  }

  /** These rules without the recorded type, if the settings ignore it. */
  public ColumnRules under(ConversionRules settings) {
    return settings.ignoresRecord() ? of(name, type) : this;
  }

  /** The cast of times that are meant in a session's zone; null if the column needs none. */
  public RecordedCast cast(ZoneId session) {
    return recorded == null || session == null || !type.isTime()
        ? null
        : new RecordedCast(recorded, session);
  }

  boolean hasLength() {
    return recorded != null && recorded.length().isPresent();
  }

  /** Whether the column takes only midnights in UTC. */
  public boolean holdsDays() {
    return recorded != null && recorded.isDate() && type.isTime();
  }

  /**
   * Refuses a time of day in a column that {@link #holdsDays}, since Spark could not read it.
   *
   * @param time as {@link org.questdbsf.qwp.encode.ColumnBuffer#microsAt} returns it
   */
  public void checkDay(long time) {
    ChronoUnit unit = type.type() == QwpType.DATE ? ChronoUnit.MILLIS : ChronoUnit.MICROS;
    if (time % TimeUnit.of(unit).convert(1, TimeUnit.DAYS) != 0) {
      throw invalid(
          ("time %s has a time of day, but Spark created the column as a DATE; give it a date, or a"
                  + " midnight in UTC")
              .formatted(Instant.EPOCH.plus(time, unit)));
    }
  }
}
