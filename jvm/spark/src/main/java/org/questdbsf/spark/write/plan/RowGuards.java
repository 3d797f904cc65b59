package org.questdbsf.spark.write.plan;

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
 * @param omitted the columns that the driver has found missing in the rows of a stream
 * @param values null unless a restarted stream lacks columns that have values
 * @param keySources the folded names of the tables from which the rows have copied their {@link
 *     KafkaKeys}; empty if the driver has seen the target
 * @param resumes whether the stream was past its first micro-batch when this run began
 * @param mayLoseTimes whether the rows may get the server's time, although nobody has asked for it
 * @param newTables how lanes create a table that the driver has not
 */
public record RowGuards(
    List<String> omitted,
    @Nullable Values values,
    Set<String> keySources,
    boolean resumes,
    boolean mayLoseTimes,
    NewTables newTables)
    implements Serializable {
  public static final RowGuards NONE =
      new RowGuards(List.of(), null, Set.of(), false, false, NewTables.PLAIN);

  /**
   * The time range of the stored values in omitted columns. The designated timestamp is always a
   * key, so a row within that range may erase one, and must wait for the server.
   *
   * @param isCurrent whether the table had applied its WAL, so that queries show all of these keys
   * @param subject names the columns and their table
   */
  public record Values(TimeSpan times, boolean isCurrent, String subject, String advice)
      implements Serializable {
    /** Whether a row of the block is within the range. */
    public boolean concerns(TableBlock block) {
      for (int row = 0; row < block.rows(); row++) {
        if (block.newestMicros(row, row + 1) >= times.oldestMicros()
            && block.oldestMicros(row, row + 1) <= times.newestMicros()) {
          return true;
        }
      }
      return false;
    }

    /** The error for a row within the range, if its keys cannot be compared. */
    public SfException unknown(String reason) {
      return new SfException(
          ErrorCode.COLUMNS_OMITTED,
          ("the rows lack the %s, where values are stored from %s to %s. A row of the stream is in"
                  + " that range, and its keys cannot be compared with the stored ones: %s. Restart"
                  + " the stream to compare them again. %s")
              .formatted(subject, times.oldest(), times.newest(), reason, advice));
    }
  }

  public RowGuards withKeySources(Set<String> tables) {
    return new RowGuards(omitted, values, tables, resumes, mayLoseTimes, newTables);
  }

  /** The guards for a staging table, which has no stored values and is never created by a lane. */
  RowGuards forStaging() {
    return new RowGuards(List.of(), null, Set.of(), resumes, mayLoseTimes, NewTables.PLAIN);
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
