package org.questdbsf.qwp;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** Validates table and column names by QuestDB's rules ({@code TableUtils.isValid*Name}). */
public final class Names {
  private static final Pattern OF_APPENDS =
      Pattern.compile("questdb_sf_begun|questdb_sf_commits|questdb_sf_fenced_|questdb_sf_append_");

  /** The column by which {@code exactly_once} identifies each row. */
  public static final String ROW_ID = "sf_row_id";

  private static final String IN_TABLES = "?,'\"\\/:)(+*%~\u007f\ufeff";
  private static final String IN_COLUMNS = IN_TABLES + "-.";

  private Names() {}

  /** Validates a table name and returns it as UTF-8. */
  public static byte[] table(String name, int maxBytes) {
    String fault = fault(name, IN_TABLES, maxBytes);
    if (fault == null && (name.startsWith(" ") || name.endsWith(" "))) {
      fault = "begins or ends with a space";
    } else if (fault == null
        && (name.startsWith(".") || name.endsWith(".") || name.contains(".."))) {
      fault = "begins or ends with a dot, or has two in a row";
    }
    return checked("table", name, fault);
  }

  /** Validates a column name and returns it as UTF-8. */
  public static byte[] column(String table, String name, int maxBytes) {
    return checked("table '" + table + "': column", name, fault(name, IN_COLUMNS, maxBytes));
  }

  /** What is wrong with a column name, as in "is empty"; empty if it is valid. */
  public static Optional<String> columnFault(String name, int maxBytes) {
    return Optional.ofNullable(fault(name, IN_COLUMNS, maxBytes));
  }

  /**
   * Makes a column name valid; a valid one is returned as it is. Each run of refused characters and
   * spaces becomes one underscore, or nothing at either end. The result is cut to the limit.
   */
  public static String cleanColumn(String name, int maxBytes) {
    if (fault(name, IN_COLUMNS, maxBytes) == null) {
      return name;
    }
    StringBuilder clean = new StringBuilder();
    String gap = "";
    int bytes = 0;
    for (int c : name.codePoints().toArray()) {
      boolean noText = Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE;
      if (c == ' ' || noText || isRefused(c, IN_COLUMNS)) {
        gap = clean.length() == 0 ? "" : "_";
        continue;
      }
      String next = gap + Character.toString(c);
      bytes += next.getBytes(StandardCharsets.UTF_8).length;
      if (bytes > maxBytes) {
        break;
      }
      clean.append(next);
      gap = "";
    }
    return clean.length() == 0 ? "_" : clean.toString();
  }

  /**
   * Folds a table or column name as the server does: char by char. {@link String#toLowerCase}
   * differs for a dotted capital I and a final sigma.
   */
  public static String fold(String name) {
    int same = 0;
    while (same < name.length() && Character.toLowerCase(name.charAt(same)) == name.charAt(same)) {
      same++;
    }
    if (same == name.length()) {
      return name; // asked for each row, so the usual name is not copied
    }
    char[] chars = name.toCharArray();
    for (int i = same; i < chars.length; i++) {
      chars[i] = Character.toLowerCase(chars[i]);
    }
    return new String(chars);
  }

  /** Returns null for a valid name. */
  private static String fault(String name, String refused, int maxBytes) {
    if (name.isEmpty()) {
      return "is empty";
    }
    List<String> found =
        name.codePoints()
            .filter(c -> isRefused(c, refused))
            .distinct()
            .mapToObj(Names::character)
            .toList();
    if (!found.isEmpty()) {
      return "has " + String.join(" and ", found) + ", which QuestDB refuses";
    }
    int bytes = Utf8.encode(name, new byte[(int) Utf8.maxBytes(name)], 0);
    if (bytes < 0) {
      return "has half of a surrogate pair at character " + (-1 - bytes);
    }
    return bytes > maxBytes ? "takes " + bytes + " bytes of UTF-8, more than " + maxBytes : null;
  }

  private static boolean isRefused(int c, String refused) {
    return c < 0x10 || refused.indexOf(c) >= 0;
  }

  private static String character(int c) {
    return (c > ' ' && c < 0x7f ? "'%c'" : "the character U+%04X").formatted(c);
  }

  private static byte[] checked(String what, String name, String fault) {
    if (fault != null) {
      throw new SfException(
          ErrorCode.NAME_INVALID, what + " name '" + name + "' " + fault + "; rename it");
    }
    return name.getBytes(StandardCharsets.UTF_8);
  }

  /** Whether a table is a marker table or a staging table of exactly-once appends. */
  public static boolean isOfAppends(String table) {
    return OF_APPENDS.matcher(table).lookingAt();
  }
}
