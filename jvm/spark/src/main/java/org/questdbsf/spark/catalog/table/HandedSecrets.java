package org.questdbsf.spark.catalog.table;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * Finds the secrets that Python's {@code configure} has put into the driver's environment, in hex
 * digits. As settings, they would be arguments of the JVM, which all users of its host can read.
 * From here on they are literals, so executors need no variable.
 */
final class HandedSecrets {
  private static final Pattern SETTING = Pattern.compile("\\(in (QUESTDB_SF_SECRET_\\w+)\\)");

  private HandedSecrets() {}

  /**
   * The secret that a setting stands for, or else the setting.
   *
   * @throws SfException SECRET_UNRESOLVED
   */
  static String resolve(String key, String setting, UnaryOperator<String> environment) {
    Matcher handed = SETTING.matcher(setting);
    if (!handed.matches()) {
      return setting;
    }
    String digits = environment.apply(handed.group(1));
    if (digits == null) {
      throw new SfException(
          ErrorCode.SECRET_UNRESOLVED,
          ("The catalog's %s was given to configure() in another process. Call configure() in the"
                  + " process that starts Spark, or use ${file:/path}.")
              .formatted(key));
    }
    return new String(HexFormat.of().parseHex(digits), StandardCharsets.UTF_8);
  }
}
