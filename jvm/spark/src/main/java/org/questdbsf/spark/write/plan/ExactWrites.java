package org.questdbsf.spark.write.plan;

import java.util.Optional;
import java.util.stream.Stream;
import org.questdbsf.exact.Durability;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/** The options that decide whether the driver commits an append to a table without keys. */
public final class ExactWrites {
  private ExactWrites() {}

  /** Whether such an append is exactly once. Otherwise its tasks write to the table themselves. */
  public static boolean apply(SfOptions options) {
    return obstacle(options).isEmpty();
  }

  /** Whether only {@code atomic=off} keeps such an append from being exactly once. */
  public static boolean areTurnedOff(SfOptions options) {
    return options.isSet(SfOption.ATOMIC)
        && !options.on(SfOption.ATOMIC)
        && !options.isSet(SfOption.LINGER_MILLIS)
        && apply(options.without(SfOption.ATOMIC));
  }

  /** The fix for a stream's duplicates; see {@link Cures#useRowIds}. */
  public static String cure(SfOptions options, boolean inBatch) {
    return areTurnedOff(options) && !options.isSet(SfOption.DEDUP_KEYS)
        ? Cures.useExactWrites()
        : Cures.useRowIds(options, inBatch);
  }

  /** The setting that rules out one commit by the driver, or that asks for another path. */
  static Optional<String> obstacle(SfOptions options) {
    if (options.commitOn().onDisk()) {
      return Optional.of("commit_on=store");
    }
    if (options.on(SfOption.EXACTLY_ONCE)) {
      return Optional.of("exactly_once=on");
    }
    if (options.is(SfOption.SQL_PATH, "off")) {
      return Optional.of("sql_path=off");
    }
    return Optional.of(SfOption.ATOMIC).filter(options::isSet).map(SfOption::key);
  }

  /**
   * The options of an append to a table without keys. Only markers recognize a repeated write, so
   * one that has an identity is committed as a default append even with {@code atomic=on}. The
   * caller must keep it in one transaction.
   */
  public static SfOptions keepingMarkers(SfOptions options, boolean isInStream) {
    return options.on(SfOption.ATOMIC) && (isInStream || options.isSet(SfOption.TXN_VERSION))
        ? options.without(SfOption.ATOMIC).without(SfOption.LINGER_MILLIS)
        : options;
  }

  /** Whether the options ask for deduplication keys, which counts if a table is unknown. */
  public static boolean expectKeys(SfOptions options) {
    return options.on(SfOption.EXACTLY_ONCE)
        || HiddenTime.isConstant(options.text(SfOption.TIMESTAMP))
        || options.on(SfOption.REQUIRE_DEDUP)
        || Stream.of(SfOption.DEDUP_KEYS, SfOption.UPDATE_KEYS, SfOption.VERSION_COLUMN)
            .anyMatch(options::isSet);
  }

  /** Rejects {@code linger_millis} for a table without keys, whose rows wait for the commit. */
  public static void checkLinger(SfOptions options) {
    if (options.isSet(SfOption.LINGER_MILLIS) && apply(options)) {
      throw OptionRules.conflict(
          "linger_millis cannot be used with an exactly-once write to %s, whose rows appear at the commit. Remove linger_millis. To send rows earlier and accept duplicates after a retry, set atomic=off."
              .formatted(options.target()));
    }
  }

  /** What the commit waits for. */
  public static Durability durability(SfOptions options) {
    if (options.commitOn() != CommitOn.DURABLE) {
      return Durability.NONE;
    }
    return options.is(SfOption.REQUEST_DURABLE_ACK, "local")
        ? Durability.LOCAL
        : Durability.REPLICATED;
  }
}
