package org.questdbsf.spark.options;

import java.util.Optional;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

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
        && apply(options.without(SfOption.ATOMIC));
  }

  /** The setting that rules out one commit by the driver, or that asks for another path. */
  private static Optional<String> obstacle(SfOptions options) {
    if (options.commitOn() != CommitOn.ACK) {
      return Optional.of("commit_on=" + options.commitOn().text());
    }
    if (options.on(SfOption.EXACTLY_ONCE)) {
      return Optional.of("exactly_once=on");
    }
    if (options.is(SfOption.SQL_PATH, "off")) {
      return Optional.of("sql_path=off");
    }
    return Stream.of(SfOption.ATOMIC, SfOption.SF_DIR, SfOption.LINGER_MILLIS)
        .filter(options::isSet)
        .map(SfOption::key)
        .findFirst();
  }

  /** The {@code txnVersion}, which must be set. */
  public static long version(SfOptions options) {
    String text = options.get(SfOption.TXN_VERSION);
    if (!text.matches("\\d{1,18}")) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "txnVersion=%s is not a whole number of at most 18 digits."
              .formatted(Escaping.excerpt(text)));
    }
    return Long.parseLong(text);
  }

  /**
   * Rejects {@code txnAppId} and {@code txnVersion} where they would have no effect.
   *
   * @param appends false for an overwrite, a merge or a statement that creates its table
   */
  public static void checkVersion(SfOptions options, boolean appends) {
    if (options.isSet(SfOption.TXN_APP_ID) != options.isSet(SfOption.TXN_VERSION)) {
      throw OptionRules.conflict("txnAppId and txnVersion must be set together.");
    }
    if (!options.isSet(SfOption.TXN_VERSION)) {
      return;
    }
    version(options);
    if (!appends) {
      throw OptionRules.conflict(
          "txnAppId and txnVersion apply only to an append to an existing table, or to save() with"
              + " create_table=on. Remove them from an overwrite, which is idempotent without them."
              + " Otherwise create the table first.");
    }
    obstacle(options)
        .ifPresent(setting -> {
          throw OptionRules.conflict(
              "txnAppId and txnVersion cannot be used with %s; remove that option."
                  .formatted(setting));
        });
  }
}
