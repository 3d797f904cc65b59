package org.questdbsf.reject;

import java.util.Map;
import java.util.Optional;
import org.questdbsf.config.Behavior;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.reject.FrameRefusal.Retryability;

/**
 * Selects the {@link Policy} for a refusal: the key of its category, else {@code on_server_error},
 * else the default for its {@link Retryability}. {@code RefusalHandler} in {@code deliver} applies
 * the policy.
 *
 * @param config supplies the configured policies
 * @param defaults the policies for unset keys
 * @param hasDeadLetters whether a dead-letter sink exists; if not, nothing is dropped by default
 */
public record ErrorPolicy(SenderConfig config, ConfigPreset defaults, boolean hasDeadLetters) {
  private static final Map<Category, ConnectKey> KEYS =
      Map.of(
          Category.SCHEMA_MISMATCH, ConnectKey.ON_SCHEMA_ERROR,
          Category.PARSE_ERROR, ConnectKey.ON_PARSE_ERROR,
          Category.SECURITY_ERROR, ConnectKey.ON_SECURITY_ERROR,
          Category.WRITE_ERROR, ConnectKey.ON_WRITE_ERROR,
          Category.INTERNAL_ERROR, ConnectKey.ON_INTERNAL_ERROR,
          Category.UNKNOWN, ConnectKey.ON_UNKNOWN_ERROR);

  /** The policy for a server's refusal. One that every frame gets drops none by default. */
  public Policy of(Category category, FrameRefusal refusal) {
    ErrorPolicy policy = refusal.ofEveryFrame() ? new ErrorPolicy(config, defaults, false) : this;
    return policy.of(category, refusal.retryability());
  }

  /** The policy for a refusal of this category. */
  public Policy of(Category category, Retryability retryability) {
    if (retryability == Retryability.NEW_CONNECTION) {
      return Policy.RETRY;
    }
    return Optional.ofNullable(KEYS.get(category))
        .flatMap(config::errorPolicy)
        .or(() -> config.errorPolicy(ConnectKey.ON_SERVER_ERROR))
        .orElseGet(() -> byDefault(category, retryability));
  }

  private Policy byDefault(Category category, Retryability retryability) {
    return switch (category) {
      case NOT_WRITABLE -> Policy.RETRY_OTHER;
      case SCHEMA_MISMATCH, WRITE_ERROR, LOCAL_FAILURE ->
          retryability == Retryability.PERMANENT ? forBadRows() : Policy.RETRY;
      default -> retryability == Retryability.PERMANENT ? Policy.HALT : Policy.RETRY;
    };
  }

  /** The default policy if only the frame's own rows are at fault, so later frames can succeed. */
  private Policy forBadRows() {
    return defaults.has(Behavior.DROP_BAD_ROWS) && hasDeadLetters ? Policy.DROP : Policy.HALT;
  }
}
