package org.questdbsf.spark.write.start;

import java.util.List;
import java.util.Optional;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.OwnTimestamps;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SenderSettings;

/** Finds what deserves a warning at the start of a write, although it is no reason to fail. */
final class StartWarnings {
  private StartWarnings() {}

  /**
   * Warns of rows that get the server's time without being asked to.
   *
   * @param inOutage whether no server was reached, so that the table is unknown
   */
  static Optional<Warning> ofServerTime(OwnTimestamps own, boolean inOutage) {
    if (!own.fallBackToServer()) {
      return Optional.empty();
    }
    String cause =
        inOutage
            ? "timestamp is not set, and QuestDB is unreachable. Unless a column has the name of"
                + " the table's designated timestamp,"
            : "timestamp is not set, so";
    return Optional.of(
        new Warning(
            WarningCode.SERVER_TIMESTAMP_USED,
            cause
                + " rows get the server's time, and a repeated append"
                + " duplicates them. Set timestamp to the column that holds each row's"
                + " timestamp. Only if the rows have no such column, confirm the server's time"
                + " with server_timestamp=on."));
  }

  /** Warns of numbers that are written as timestamps, and have no unit. */
  static Optional<Warning> ofUnits(SfOptions options, RowPlan plan) {
    ConversionRules rules = SenderSettings.rules(options);
    List<String> unitless =
        plan.numbersAsTimes().stream()
            .filter(name -> rules.unitOf(name).equals(ConversionRules.UNSET))
            .toList();
    if (unitless.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.TIMESTAMP_UNIT_GUESSED,
            "Long columns are written as timestamps and interpreted as microseconds, because"
                + " timestamp_unit is not set: "
                + unitless
                + "."));
  }

  /** Warns of several versions of the connector on this thread's class path. */
  static Optional<Warning> ofJars() {
    List<BuildInfo> jars = BuildInfo.seenBy(Thread.currentThread().getContextClassLoader());
    if (jars.stream().map(BuildInfo::version).distinct().count() <= 1) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.JAR_VERSIONS_DIFFER,
            ("Several versions of this sink are on the driver's class path: %s. The driver uses"
                    + " the first; tasks fail on executors that load another. Keep only one.")
                .formatted(jars)));
  }
}
