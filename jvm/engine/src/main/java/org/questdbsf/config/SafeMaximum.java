package org.questdbsf.config;

import java.util.List;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.runtime.WarnOnce;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/** The keys that accept more than is safe with a server. A higher value is clamped. */
public enum SafeMaximum {
  /** See {@link QwpLimits#MAX_FRAME_ROWS}. */
  FRAME_ROWS(QwpLimits.MAX_FRAME_ROWS),
  /** The longest name that QWP allows. */
  MAX_NAME_LEN(127);

  private static final Logger LOG = EscapingLogger.of(SafeMaximum.class);

  private final int most;

  SafeMaximum(int most) {
    this.most = most;
  }

  /** A sentence for the key's documentation. */
  public String doc() {
    return " A value above " + most + " is reduced to " + most + ", with a warning in the log.";
  }

  /** The value that counts if {@code asked} is set. */
  public int clamp(int asked) {
    return Math.min(most, asked);
  }

  int clamp(SenderConfig config) {
    return clamp((Integer) config.value(key()));
  }

  private ConnectKey key() {
    return switch (this) {
      case FRAME_ROWS -> ConnectKey.FRAME_ROWS;
      case MAX_NAME_LEN -> ConnectKey.MAX_NAME_LEN;
    };
  }

  /** Warns once per context of each value that is clamped. */
  public static void warn(SenderConfig config, WarnOnce warnOnce) {
    for (SafeMaximum limit : values()) {
      int asked = (Integer) config.value(limit.key());
      if (asked > limit.most && warnOnce.isFirst(SafeMaximum.class, List.of(limit, asked))) {
        WarningLog.warn(
            LOG,
            WarningCode.OPTION_CAPPED,
            "{}={} is more than is safe with a server; using {}.",
            limit.key().key(),
            asked,
            limit.most);
      }
    }
  }
}
