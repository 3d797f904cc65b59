package org.questdbsf.spark.write.plan;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.annotation.Nullable;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Keeps the server's time from rows that have timestamps of their own. A date is often an
 * attribute, such as a birthday, so it counts only if an existing table has no column for it.
 *
 * @param table null if it is new, or if the rows name their tables
 */
public record OwnTimestamps(SfOptions options, RowPlan plan, @Nullable TableDescription table) {
  /** Whether the rows get the server's time, although no option and no hidden column says so. */
  public boolean fallBackToServer() {
    Optional<String> designated = table == null ? Optional.empty() : table.designated();
    return plan.designated() == null
        && !options.on(SfOption.SERVER_TIMESTAMP)
        && !HiddenTime.hides(designated)
        && plan.columns().stream()
            .noneMatch(column -> column.name().equalsIgnoreCase(designated.orElse("")));
  }

  private boolean counts(ColumnPlan column) {
    boolean isDate = SparkType.of(column.source()) == SparkType.DATE;
    return column.target().isTime() && (!isDate || (table != null && !isInTable(column.name())));
  }

  private boolean isInTable(String column) {
    return table != null && table.columnType(column).isPresent();
  }

  /** CONFIG_MISSING, if the rows have timestamps and would get the server's time. */
  public Optional<SfException> rejection() {
    return rejection(
        plan.columns().stream().filter(this::counts).map(ColumnPlan::name).toList(), "");
  }

  /**
   * As {@link #rejection()}, for times that are text or numbers, which only a task sees.
   *
   * <p>A table that the connector or the server has created with the server's time calls it {@code
   * timestamp}, and keeps such times in a column of their own.
   */
  public Optional<SfException> rejection(TableBlock first, Instant now) {
    if (table == null || !fallBackToServer()) {
      return Optional.empty();
    }
    boolean isServers = table.designated().filter("timestamp"::equals).isPresent();
    Map<String, TimeLikeValues.Kind> own = TimeLikeValues.in(first, now);
    own.entrySet()
        .removeIf(column ->
            isInTable(column.getKey())
                && (isServers || column.getValue() == TimeLikeValues.Kind.DATES));
    return rejection(
        List.copyOf(own.keySet()),
        own.containsValue(TimeLikeValues.Kind.NUMBERS)
            ? ", and give the unit of numbers in timestamp_unit"
            : "");
  }

  private Optional<SfException> rejection(List<String> own, String andUnit) {
    if (own.isEmpty() || !fallBackToServer()) {
      return Optional.empty();
    }
    String designated = table == null ? null : table.designated().orElse(null);
    String fix;
    boolean mustChoose = false;
    if (designated != null && own.stream().allMatch(this::isInTable)) {
      // The option would move the values to the designated timestamp, and leave their column null.
      fix = "Add a column '%s' with each row's timestamp".formatted(designated);
    } else {
      mustChoose = own.size() > 1;
      fix = mustChoose ? "Set timestamp to one of them" : "Set timestamp=" + own.get(0);
      fix += designated == null ? "" : ", or rename that column to '" + designated + "'";
      fix += andUnit;
    }
    SfException error =
        OptionRules.missing(
            ("the designated timestamp of %s would get the server's time, although the rows have"
                    + " timestamps in %s. %s. To store the server's time, set server_timestamp=on.")
                .formatted(options.target(), own, fix));
    error.with(AdvisedSettings.of(SfOption.SERVER_TIMESTAMP.key(), "on"));
    return Optional.of(mustChoose ? error.with(Reason.SEVERAL_TIMESTAMPS) : error);
  }
}
