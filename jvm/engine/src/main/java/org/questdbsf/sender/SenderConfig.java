package org.questdbsf.sender;

import org.questdbsf.Stable;

/**
 * The settings of a sender under their old name.
 *
 * @deprecated import {@link org.questdbsf.config.SenderConfig}
 */
@Deprecated
@Stable
public final class SenderConfig extends org.questdbsf.config.SenderConfig {
  private static final long serialVersionUID = 1L;

  private SenderConfig(org.questdbsf.config.SenderConfig settings) {
    super(settings);
  }

  /** Parses the settings of a plain sender from a connect string. */
  public static SenderConfig parse(String connectString) {
    return new SenderConfig(org.questdbsf.config.SenderConfig.parse(connectString));
  }

  /** Parses the settings of a plain sender from {@code QDB_CLIENT_CONF}. */
  public static SenderConfig fromEnvironment() {
    return new SenderConfig(org.questdbsf.config.SenderConfig.fromEnvironment());
  }
}
