package org.questdbsf.config;

import java.io.Serializable;

/**
 * The parsed value of a key or option. A secret reference stays unresolved.
 *
 * @param text the value as written; never display it, because it may be a secret
 * @param value the result of {@link ValueType#parse}, or a {@link RotatingSecret}
 */
public record Setting(String text, Object value) implements Serializable {
  /** The text, with a literal secret masked. */
  @Override
  public String toString() {
    boolean isSecret = value instanceof SecretRef || value instanceof RotatingSecret;
    return isSecret ? value.toString() : text;
  }
}
