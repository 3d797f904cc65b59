package org.questdbsf.spark.write.plan;

import java.util.function.UnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/** The rules for {@code txnAppId} and {@code txnVersion}: they take effect, or are rejected. */
public final class TxnOptions {
  /** Delta Lake's settings, which stand in for the options. */
  public static final String SESSION_APP_ID = "spark.databricks.delta.write.txnAppId";

  public static final String SESSION_VERSION = "spark.databricks.delta.write.txnVersion";

  private TxnOptions() {}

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

  /** Whether a session has both of Delta Lake's settings. */
  public static boolean areIn(UnaryOperator<String> session) {
    return session.apply(SESSION_APP_ID) != null && session.apply(SESSION_VERSION) != null;
  }

  /** Rejects the options in an overwrite, a merge, or SQL that creates its table. */
  public static void reject(SfOptions options) {
    if (options.isSet(SfOption.TXN_APP_ID) || options.isSet(SfOption.TXN_VERSION)) {
      throw OptionRules.conflict(
          "txnAppId and txnVersion apply only to an append, which may create its table with save()"
              + " or saveAsTable(). Remove them from an overwrite, which is idempotent without"
              + " them, and from any other statement.");
    }
  }

  /**
   * Checks the options of a batch append, and returns them with the session's settings.
   *
   * @param hasKeys whether the table has deduplication keys, or is expected to
   * @param session gives the value of a setting, or null
   */
  public static SfOptions ofAppend(
      SfOptions given, boolean hasKeys, UnaryOperator<String> session) {
    SfOptions options = given;
    if (!hasKeys && !given.isSet(SfOption.TXN_VERSION) && session.apply(SESSION_VERSION) != null) {
      options = options.inheriting(SfOption.TXN_VERSION, session.apply(SESSION_VERSION));
    }
    boolean hasVersion = options.isSet(SfOption.TXN_VERSION);
    if (hasVersion && !given.isSet(SfOption.TXN_APP_ID) && session.apply(SESSION_APP_ID) != null) {
      options = options.inheriting(SfOption.TXN_APP_ID, session.apply(SESSION_APP_ID));
    }
    String source =
        given.isSet(SfOption.TXN_VERSION) || !hasVersion
            ? ""
            : " The version comes from the setting %s, which you can unset for this write."
                .formatted(SESSION_VERSION);
    if (options.isSet(SfOption.TXN_APP_ID) != hasVersion) {
      throw OptionRules.conflict("txnAppId and txnVersion must be set together." + source);
    }
    if (hasVersion) {
      version(options);
      ExactWrites.obstacle(ExactWrites.keepingMarkers(options, /* isInStream= */ false))
          .ifPresent(setting -> {
            throw OptionRules.conflict(
                "txnAppId and txnVersion cannot be used with %s; remove that option.%s"
                    .formatted(setting, source));
          });
    }
    if (hasKeys) {
      rejectUpsert(options, options.target());
    }
    return options;
  }

  /** Rejects the options of a write to a table with keys. The session's settings do not count. */
  public static void rejectUpsert(SfOptions options, String target) {
    if (options.isOwn(SfOption.TXN_VERSION)) {
      throw OptionRules.conflict(
          "txnAppId and txnVersion cannot be used with %s, which has deduplication keys. Remove them: a repeated upsert adds no rows. To keep it from replacing newer values, write a version in a column, and name that in version_column."
              .formatted(target));
    }
  }
}
