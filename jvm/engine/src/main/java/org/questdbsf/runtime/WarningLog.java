package org.questdbsf.runtime;

import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.slf4j.Logger;
import org.slf4j.MDC;

/** Writes all log lines of the level WARN, so that no warning lacks its code. */
public final class WarningLog {
  private static final String FIELD = LogContext.PREFIX + "warning_code";

  private WarningLog() {}

  /** Logs a warning behind its code, unless this thread's read or write ignores that code. */
  public static void warn(Logger log, WarningCode code, String format, Object... arguments) {
    if (!LogContext.current().ignored().hides(code)) {
      try (var field = MDC.putCloseable(FIELD, code.name())) {
        log.warn("[" + code + "] " + format, arguments);
      }
    }
  }

  public static void warn(Logger log, Warning warning) {
    warn(log, warning.code(), "{}", warning.message());
  }

  /**
   * Logs progress, a retry, or an error that has a code of its own. The level is WARN, because
   * PySpark shows no lower one by default.
   */
  public static void status(Logger log, String format, Object... arguments) {
    log.warn(format, arguments);
  }
}
