package org.questdbsf.config;

import java.io.File;
import java.io.IOException;
import java.io.Serializable;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.UserText;

/**
 * A secret or a reference to one: a literal, {@code ${env:NAME}} or {@code ${file:/path}}.
 * References are resolved at each use, so that a rotated secret needs no restart. {@link #toString}
 * shows a reference as it is written, and a literal as {@code ***}. Serialization keeps references
 * unresolved.
 */
public record SecretRef(String key, String text) implements Serializable, Supplier<String> {
  /** The limit of a secret or connect string: characters of a text, bytes of a file. */
  public static final int MAX_LENGTH = 1 << 16;

  /** How a reference begins. */
  public static final List<String> PREFIXES = List.of("${env:", "${file:");

  /**
   * Reads the text of a secret.
   *
   * @param key the connect-string key it belongs to, for messages
   * @throws SfException CONFIG_INVALID_VALUE if it is too long or a malformed reference
   */
  public static SecretRef parse(String key, String text) {
    checkLength(key, text);
    if (text.startsWith("${")) {
      boolean known = PREFIXES.stream().anyMatch(text::startsWith);
      if (!known || !text.endsWith("}") || argument(text).isBlank()) {
        throw ConfigRules.invalid(
            key + " is not a valid secret reference; use ${env:NAME} or ${file:/path}.");
      }
    }
    return new SecretRef(key, text);
  }

  static void checkLength(String what, String text) {
    if (text.length() > MAX_LENGTH) {
      throw ConfigRules.invalid(
          "%s is longer than the limit of %s characters; check what it is set to."
              .formatted(what, MAX_LENGTH));
    }
  }

  /** Whether this refers to a file. */
  public boolean isFile() {
    return text.startsWith("${file:");
  }

  boolean isRegularFile() {
    return isFile() && new File(argument(text)).isFile();
  }

  /** Whether this is a reference rather than a literal. */
  public boolean isReference() {
    return text.startsWith("${");
  }

  /**
   * Resolves the current value of the secret. A file or variable may have a byte-order mark, and
   * blank lines around the value. Blanks on its line belong to the secret.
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

  @Override
  public String get() {
    return resolve();
  }

  private static String argument(String text) {
    return text.substring(text.indexOf(':') + 1, text.length() - 1);
  }

  private String fromEnvironment(String name) {
    String variable = "environment variable " + name;
    String value;
    try {
      value = UserText.variable(name);
    } catch (IOException e) {
      throw unresolved(variable + " " + e.getMessage() + ".", e);
    }
    String secret = value == null ? "" : withoutBlankLines(UserText.withoutMark(value));
    if (secret.isEmpty()) {
      throw unresolved(variable + " is not set; set it and restart the process.", null);
    }
    if (secret.length() > MAX_LENGTH) {
      throw unresolved(
          variable + " is longer than the limit of " + MAX_LENGTH + " characters.", null);
    }
    return secret;
  }

  private String fromFile(String name) {
    String retry = ". The file is read again at the next connect.";
    String secret;
    try {
      secret = withoutBlankLines(UserText.read(name, MAX_LENGTH));
    } catch (IOException e) {
      throw unresolved("file " + name + " " + e.getMessage() + retry, e);
    }
    if (secret.isEmpty()) {
      throw unresolved("file " + name + " is empty" + retry, null);
    }
    return secret;
  }

  private static String withoutBlankLines(String text) {
    return text.lines().filter(line -> !line.isBlank()).collect(Collectors.joining("\n"));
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
