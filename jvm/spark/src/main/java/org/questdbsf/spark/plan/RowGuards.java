package org.questdbsf.spark.plan;

import java.io.Serializable;
import java.util.List;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.SfOptions;

/**
 * What the driver's checks leave to the tasks, which see the rows and their tables.
 *
 * @param checkedColumns omitted columns that need no warning, because they were found empty or
 *     {@code values} protects them
 * @param values null unless a restarted stream lacks columns that have values
 * @param keySources the folded names of the tables from which the rows have copied their {@link
 *     KafkaKeys}; empty if the driver has seen the target
 */
public record RowGuards(
    List<String> checkedColumns, @Nullable Values values, Set<String> keySources)
    implements Serializable {
  public static final RowGuards NONE = new RowGuards(List.of(), null, Set.of());

  /**
   * The time range of the stored values in omitted columns. The designated timestamp is always a
   * key, so a row outside that range erases none.
   *
   * @param rejection the message for a row within it
   */
  public record Values(TimeSpan times, String rejection) implements Serializable {
    /** Throws COLUMNS_OMITTED if a row of the block is within the range. */
    public void check(TableBlock block) {
      for (int row = 0; row < block.rows(); row++) {
        if (block.newestMicros(row, row + 1) >= times.oldestMicros()
            && block.oldestMicros(row, row + 1) <= times.newestMicros()) {
          throw new SfException(ErrorCode.COLUMNS_OMITTED, rejection);
        }
      }
    }
  }

  public RowGuards withKeySources(Set<String> tables) {
    return new RowGuards(checkedColumns, values, tables);
  }

  /** The error of rows whose Kafka keys were read from the table that they go to. */
  public static SfException copiedKeys(String table) {
    return Allowed.rejection(
        ErrorCode.KAFKA_KEYS_COPIED,
        ("The columns topic, partition and offset were read from %s, so each row would replace"
                + " the stored row with its timestamp and keys. To correct the stored rows, use"
                + " UPDATE or MERGE instead. Only if the stored rows must stay beside the new"
                + " ones, %s.")
            .formatted(SfOptions.target(table), KafkaKeys.RECIPE),
        "To correct them by this append");
  }
}
