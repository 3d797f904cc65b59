package org.questdbsf.config;

import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.UserText;

/**
 * The type and range of a connect-string value: checks the text and turns it into a Java value.
 * Also used for the options of the Spark sink, so that both describe values consistently.
 *
 * @param min the minimum of a numeric kind
 * @param max the maximum of a numeric kind
 * @param choices maps each accepted value of an enum to its canonical form
 */
public record ValueType(Kind kind, long min, long max, Map<String, String> choices) {
  /** The kinds of values. Brackets show the Java type that {@link #parse} returns. */
  public enum Kind {
    /** on, off, true, false [Boolean], or one of its choices, which say how it is on [String]. */
    BOOL,
    /** A whole number [Integer]. */
    INT,
    /** Milliseconds [Long]. */
    MILLIS,
    /** Bytes, or a number with k, m, g or t, 1024-based [Long]. */
    SIZE,
    /** One of a few words [String, the canonical word]. */
    ENUM,
    /** Words separated by commas [List of String]. */
    LIST,
    /** Any text [String]. */
    STRING,
    /** A path [String]. */
    PATH,
    /** A literal, {@code ${env:NAME}} or {@code ${file:/path}} [SecretRef]. */
    SECRET,
    /** A number, or off for zero [Integer]. */
    INT_OR_OFF,
    /** Bytes, or off for zero [Long]. */
    SIZE_OR_OFF,
    /** Milliseconds, or off for zero [Long]. */
    MILLIS_OR_OFF
  }

  private static final Pattern URL = Pattern.compile("[A-Za-z][A-Za-z0-9+.-]*:/.*");

  /** How a key or a certificate in the PEM format begins. */
  public static final String PEM_START = "-----BEGIN ";

  /** PEM, or base64 of PEM or of DER. */
  private static final Pattern KEY_TEXT =
      Pattern.compile(PEM_START + "|^(LS0tLS1|M[CHI])[A-Za-z0-9+/=\\s]{60,}$");

  private static final String SIZE_HELP =
      "bytes or a whole number with k, m, g or t (1024-based), for example 64m";

  public static ValueType bool(String... choices) {
    return new ValueType(Kind.BOOL, 0, 0, oneOf(choices).choices);
  }

  public static ValueType ints(int min, int max) {
    return new ValueType(Kind.INT, min, max, Map.of());
  }

  public static ValueType millis(long min) {
    return new ValueType(Kind.MILLIS, min, Long.MAX_VALUE, Map.of());
  }

  public static ValueType size(long min) {
    return size(min, Long.MAX_VALUE);
  }

  public static ValueType size(long min, long max) {
    return new ValueType(Kind.SIZE, min, max, Map.of());
  }

  /** A number, size or duration that may also be switched off; off is zero. */
  public static ValueType orOff(Kind kind) {
    return new ValueType(
        kind, 0, kind == Kind.INT_OR_OFF ? Integer.MAX_VALUE : Long.MAX_VALUE, Map.of());
  }

  /** Creates an enum type. Each word is {@code canonical} or {@code alias=canonical}. */
  public static ValueType oneOf(String... words) {
    Map<String, String> map = new LinkedHashMap<>();
    for (String word : words) {
      int eq = word.indexOf('=');
      map.put(eq < 0 ? word : word.substring(0, eq), word.substring(eq + 1));
    }
    return new ValueType(Kind.ENUM, 0, 0, Collections.unmodifiableMap(map));
  }

  public static ValueType of(Kind kind) {
    return new ValueType(kind, Long.MIN_VALUE, Long.MAX_VALUE, Map.of());
  }

  /** Accepted words of an enum, aliases included. */
  public List<String> accepted() {
    return List.copyOf(choices.keySet());
  }

  public boolean isSecret() {
    return kind == Kind.SECRET;
  }

  /**
   * Reads a value. Switches and words may be in any case.
   *
   * @param name the key, for the message
   * @throws SfException CONFIG_INVALID_VALUE: names the key, the value (never a secret) and what is
   *     accepted
   */
  public Object parse(String name, String text) {
    if (text.isEmpty()) {
      throw invalid(name, text, "is empty; use " + describe() + " or remove the key");
    }
    return switch (kind) {
      case BOOL -> onOrOff(name, text);
      case INT, INT_OR_OFF -> (int) number(name, text, Long::parseLong, "a whole number");
      case MILLIS, MILLIS_OR_OFF ->
          number(name, text, Long::parseLong, "a whole number of milliseconds");
      case SIZE, SIZE_OR_OFF -> number(name, text, ValueType::sizeOf, SIZE_HELP);
      case ENUM -> choice(name, text);
      case LIST -> list(name, text);
      case SECRET -> SecretRef.parse(name, text);
      case STRING -> text;
      case PATH -> path(name, text);
    };
  }

  /** Describes the accepted values, for messages and docs. */
  public String describe() {
    return switch (kind) {
      case BOOL -> choices.isEmpty() ? "on or off" : "on, off, " + String.join(" or ", accepted());
      case INT -> "a whole number" + range();
      case MILLIS -> "milliseconds" + range();
      case SIZE -> SIZE_HELP + range();
      case INT_OR_OFF -> "a whole number or off";
      case SIZE_OR_OFF -> SIZE_HELP + ", or off";
      case MILLIS_OR_OFF -> "milliseconds or off";
      case ENUM -> "one of " + String.join(", ", choices.keySet());
      case LIST -> "a comma-separated list";
      case STRING -> "text";
      case PATH -> "a path";
      case SECRET -> "a literal, ${env:NAME} or ${file:/path}";
    };
  }

  private String range() {
    boolean low = min > Integer.MIN_VALUE;
    boolean high = max < (kind == Kind.INT ? Integer.MAX_VALUE : Long.MAX_VALUE);
    if (low && high) {
      return " from " + min + " to " + max;
    }
    return low ? ", at least " + min : high ? ", at most " + max : "";
  }

  /** Refuses URLs. Paths are local, so a URL would name a directory such as "s3:". */
  private static String path(String name, String text) {
    if (KEY_TEXT.matcher(text).find()) {
      throw invalid(
          name, "", "holds a key or a certificate; save that in a file, and give its path");
    }
    if (URL.matcher(text).matches()) {
      throw invalid(
          name,
          text,
          "is a URL; use a path on a local disk"
              + (name.endsWith("_dir") ? ", such as /data/sf" : ", and copy the file there"));
    }
    try {
      UserText.path(text);
    } catch (IOException e) {
      throw invalid(name, text, e.getMessage());
    }
    return text;
  }

  private Object onOrOff(String name, String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "on", "true" -> true;
      case "off", "false" -> false;
      default -> choice(name, text);
    };
  }

  private String choice(String name, String text) {
    return choices.keySet().stream()
        .filter(text::equalsIgnoreCase)
        .findAny()
        .map(choices::get)
        .orElseThrow(() -> invalid(name, text, "is not valid; use " + describe()));
  }

  private static List<String> list(String name, String text) {
    String[] parts = text.split(",", -1);
    for (int i = 0; i < parts.length; i++) {
      parts[i] = parts[i].strip();
      if (parts[i].isEmpty()) {
        // An address list may hold a URL's credentials, or a key that ';;' merged into it.
        String shown = text.contains("@") || text.contains("=") ? "…" : text;
        throw invalid(name, shown, "has an empty entry at position " + (i + 1) + "; remove it");
      }
    }
    return List.of(parts);
  }

  private long number(String name, String text, Function<String, Long> reader, String what) {
    boolean mayBeOff =
        kind == Kind.INT_OR_OFF || kind == Kind.SIZE_OR_OFF || kind == Kind.MILLIS_OR_OFF;
    long value;
    try {
      value = mayBeOff && text.equalsIgnoreCase("off") ? 0 : reader.apply(text);
    } catch (NumberFormatException e) {
      throw invalid(name, text, "is not valid; use " + what);
    }
    if (value < min || value > max) {
      throw invalid(name, text, "is out of range; use " + describe());
    }
    return value;
  }

  private static Long sizeOf(String text) {
    String lower = text.toLowerCase(Locale.ROOT);
    int end = lower.length();
    if (end > 1 && lower.charAt(end - 1) == 'b') {
      end--;
    }
    int shift = end == 0 ? -1 : "kmgt".indexOf(lower.charAt(end - 1));
    if (shift < 0) {
      return Long.parseLong(text);
    }
    long count = Long.parseLong(lower.substring(0, end - 1));
    int bits = 10 * (shift + 1);
    if (count < 0 || count > Long.MAX_VALUE >> bits) {
      throw new NumberFormatException("size overflows");
    }
    return count << bits;
  }

  private static SfException invalid(String name, String text, String what) {
    String shown = text.isEmpty() ? name : name + "=" + Escaping.excerpt(text);
    return ConfigRules.invalid(shown + " " + what + ".");
  }
}
