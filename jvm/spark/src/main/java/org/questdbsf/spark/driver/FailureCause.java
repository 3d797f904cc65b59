package org.questdbsf.spark.driver;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the cause of a failure from a stack trace, as one line. */
final class FailureCause {
  /** Matches a sink error in a stack trace, even inside one of Spark's messages. */
  private static final Pattern OURS = Pattern.compile("\\borg\\.questdbsf\\.[\\w.]+: (.*)");

  private static final String CAUSED_BY = "Caused by: ";
  private static final String DRIVER_TRACE = "Driver stacktrace:"; // stands alone in a message

  private FailureCause() {}

  /** Returns the sink's error if there is one, otherwise the innermost cause. */
  static String of(String trace) {
    Matcher ours = OURS.matcher(trace);
    if (ours.find()) {
      return ours.group(1);
    }
    List<String> causes =
        trace
            .lines()
            .filter(line -> !line.isBlank() && !line.startsWith("\t"))
            .filter(line -> !line.equals(DRIVER_TRACE))
            .map(line -> line.startsWith(CAUSED_BY) ? line.substring(CAUSED_BY.length()) : line)
            .toList();
    return causes.isEmpty() ? "" : causes.get(causes.size() - 1);
  }
}
