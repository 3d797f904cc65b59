package org.questdbsf.config;

import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * A secret or a reference to one: a literal, {@code ${env:NAME}} or {@code ${file:/path}}.
 * References are resolved at each use, so that a rotated secret needs no restart. {@link #toString}
 * shows a reference as it is written, and a literal as {@code ***}. Serialization keeps references
 * unresolved.
 */
public record SecretRef(String key, String text) implements Serializable {
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final String RETRY_HINT = "; fix the file, which is reread at the next connect.";

  /**
   * Reads the text of a secret.
   *
   * @param key the connect-string key it belongs to, for messages
   * @throws SfException CONFIG_INVALID_VALUE if it is a malformed reference
   */
  public static SecretRef parse(String key, String text) {
    if (text.startsWith("${")) {
      boolean known = text.startsWith("${env:") || text.startsWith("${file:");
      if (!known || !text.endsWith("}") || argument(text).isBlank()) {
        throw ConfigRules.invalid(
            key + " is not a valid secret reference; use ${env:NAME} or ${file:/path}.");
      }
    }
    return new SecretRef(key, text);
  }

  /** Whether this is a reference rather than a literal. */
  private boolean isReference() {
    return text.startsWith("${");
  }

  /**
   * Resolves the current value of the secret. Strips one trailing line break from a file.
   *
   * @throws SfException SECRET_UNRESOLVED if the variable is not set, or the file cannot be read
   */
  public String resolve() {
    if (!isReference()) {
      return text;
    }
    String name = argument(text);
    return text.startsWith("${env:") ? fromEnvironment(name) : fromFile(name);
  }

  private static String argument(String text) {
    return text.substring(text.indexOf(':') + 1, text.length() - 1);
  }

  private String fromEnvironment(String name) {
    String value = System.getenv(name);
    if (value == null || value.isEmpty()) {
      throw unresolved(
          "environment variable " + name + " is not set; set it and restart the process.", null);
    }
    return value;
  }

  private String fromFile(String name) {
    String value;
    try {
      Path path = Path.of(name);
      if (Files.size(path) > MAX_FILE_BYTES) {
        throw unresolved(
            "file " + name + " is larger than " + MAX_FILE_BYTES + " bytes" + RETRY_HINT, null);
      }
      value = Files.readString(path);
    } catch (IOException | InvalidPathException e) {
      throw unresolved("file " + name + " cannot be read (" + e + ")" + RETRY_HINT, e);
    }
    String secret = value.endsWith("\n") ? value.substring(0, value.length() - 1) : value;
    secret = secret.endsWith("\r") ? secret.substring(0, secret.length() - 1) : secret;
    if (secret.isEmpty()) {
      throw unresolved("file " + name + " is empty" + RETRY_HINT, null);
    }
    return secret;
  }

  private SfException unresolved(String why, Exception cause) {
    return new SfException(
        ErrorCode.SECRET_UNRESOLVED, key + "=" + text + " cannot be resolved: " + why, cause);
  }

  /** The reference as written; {@code ***} for a literal. */
  @Override
  public String toString() {
    return isReference() ? text : "***";
  }
}
