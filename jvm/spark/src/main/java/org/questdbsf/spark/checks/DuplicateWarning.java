package org.questdbsf.spark.checks;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * The warning that rows may be duplicated.
 *
 * @param rows an upper bound for the duplicates, by table
 */
public record DuplicateWarning(Map<String, Long> rows) {
  /** The cause of duplicates that the send loop finds. */
  public static final String LOST_CONNECTION = "after a lost connection";

  private static final int MAX_NAMED_TABLES = 10;

  /** The text for rows that a slot's sender has repeated. */
  public static Warning ofLostConnection(String table, long rows, LaneSettings write) {
    return new Warning(
        WarningCode.POSSIBLE_DUPLICATES,
        new DuplicateWarning(Map.of(table, rows)).ofRepeat(LOST_CONNECTION, write));
  }

  public long total() {
    return rows.values().stream().mapToLong(Long::longValue).sum();
  }

  /** The text for rows that were sent again. The cause completes these words. */
  public String ofRepeat(String cause, LaneSettings write) {
    return "Rows were sent again %s, so %s may have up to %s duplicates. %s"
        .formatted(cause, tables(), total(), prevention(write));
  }

  /**
   * The text for a batch that did not commit.
   *
   * @param unbounded the number of tasks that have not told what they have sent
   */
  public String ofFailure(LaneSettings write, int unbounded) {
    String bound = "adds up to " + total() + " duplicates";
    String silent = unbounded + (unbounded == 1 ? " task" : " tasks") + " that did not report";
    return "The %s did not commit, but may have stored rows in %s, so a %s %s. %s"
        .formatted(
            write.isInStream() ? "micro-batch" : "write",
            rows.isEmpty() ? write.options().target() : tables(),
            write.isInStream() ? "restart" : "rerun",
            unbounded == 0
                ? bound
                : (rows.isEmpty() ? "may duplicate" : bound + ", plus") + " the rows of " + silent,
            prevention(write));
  }

  /** Names the tables with the most rows. */
  private String tables() {
    if (rows.size() == 1) {
      return "table '" + StandIns.shownUnlessStaging(rows.keySet().iterator().next()) + "'";
    }
    List<Map.Entry<String, Long>> largest =
        rows.entrySet().stream()
            .sorted(
                Map.Entry.<String, Long>comparingByValue()
                    .reversed()
                    .thenComparing(Map.Entry.comparingByKey()))
            .limit(MAX_NAMED_TABLES)
            .toList();
    int others = rows.size() - largest.size();
    return largest.stream()
        .map(table -> "'%s' (%s rows)".formatted(table.getKey(), table.getValue()))
        .collect(
            Collectors.joining(", ", "tables ", others == 0 ? "" : " and " + others + " more"));
  }

  /** Only the user knows which columns identify a row, and wrong keys would merge rows. */
  private static String prevention(LaneSettings write) {
    if (ExactWrites.areTurnedOff(write.options())) {
      return Cures.useExactWrites();
    }
    boolean canBeAtomic = !write.isInStream() && !write.options().isSet(SfOption.TABLE_COLUMN);
    if (write.plan().designated() == null) {
      return canBeAtomic
          ? "To prevent duplicates in later writes, set atomic=on."
          : "Rows that get the server's time cannot be deduplicated.";
    }
    String option =
        write.isInStream() ? ", or set exactly_once=on" : canBeAtomic ? ", or set atomic=on" : "";
    return "To prevent duplicates in later writes, use a table whose deduplication keys identify each row%s. See `questdb-sf manual exactly-once`."
        .formatted(option);
  }
}
