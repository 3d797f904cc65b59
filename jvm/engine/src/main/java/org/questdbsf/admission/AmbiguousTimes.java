package org.questdbsf.admission;

import java.util.List;
import java.util.function.Consumer;
import org.questdbsf.convert.ClockChange;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Logs ambiguous designated timestamps where no Spark driver sees the rows: in a replay, and in
 * frames that were stored before their table was known.
 */
public final class AmbiguousTimes {
  private static final Logger LOG = EscapingLogger.of(AmbiguousTimes.class);

  private AmbiguousTimes() {}

  /** Logs each change once for a table. A skipped time has an error of its own. */
  public static Consumer<ClockChange> loggedFor(String table) {
    return change -> {
      if (change.repeats()
          && EngineContext.shared()
              .warnOnce()
              .isFirst(AmbiguousTimes.class, List.of(table, change))) {
        WarningLog.warn(
            LOG,
            WarningCode.AMBIGUOUS_LOCAL_TIME,
            "Table '{}': {} Compare that period with the source, and let the source send"
                + " timestamps with their offset.",
            StandIns.shown(table),
            change.describe());
      }
    };
  }
}
