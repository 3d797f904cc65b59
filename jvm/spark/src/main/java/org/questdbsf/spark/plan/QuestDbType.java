package org.questdbsf.spark.plan;

import java.io.Serializable;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.options.OptionRules;

/**
 * A QuestDB column type as DDL writes it, for example {@code VARCHAR}, {@code GEOHASH(6c)}, {@code
 * DECIMAL(18,3)}, {@code DOUBLE[][]}.
 *
 * @param type the type on the wire
 * @param precision bits of a geohash, digits of a decimal, dimensions of an array, else 0
 * @param scale digits after the point of a decimal, else 0
 */
public record QuestDbType(QwpType type, int precision, int scale) implements Serializable {
  private static final Pattern FORM =
      Pattern.compile("([A-Z0-9_]+)\\s*(?:\\(([^)]*)\\))?\\s*((?:\\[\\s*\\])*)");

  static QuestDbType of(QwpType type) {
    return new QuestDbType(type, 0, 0);
  }

  /**
   * Parses a type.
   *
   * @param where the source of the text, for error messages
   * @throws SfException CONFIG_INVALID_VALUE
   */
  static QuestDbType parse(String text, String where) {
    Matcher m = FORM.matcher(text.strip().toUpperCase(Locale.ROOT));
    if (!m.matches()) {
      throw unknown(text, where);
    }
    String name = m.group(1);
    String argument = m.group(2);
    int dimensions = (int) m.group(3).chars().filter(c -> c == '[').count();
    if (dimensions > 0) {
      QuestDbType array = new QuestDbType(QwpType.DOUBLE_ARRAY, dimensions, 0);
      if (!name.equals("DOUBLE")) {
        String advice = "use " + array.ddl() + ", which also holds integers up to 2^53";
        throw invalid(text, where, "is not a QuestDB array type; " + advice);
      }
      return array;
    }
    return switch (name) {
      case "GEOHASH" -> geohash(text, argument, where);
      case "DECIMAL" -> decimal(text, argument, where);
      case "STRING" -> of(QwpType.VARCHAR);
      case "TIMESTAMP_NS" -> of(QwpType.TIMESTAMP_NANOS);
      default -> plain(text, name, argument, where);
    };
  }

  private static QuestDbType plain(String text, String name, String argument, String where) {
    if (argument == null) {
      for (QwpType type : QwpType.values()) {
        if (type.name().equals(name) && !name.endsWith("_ARRAY")) {
          return of(type);
        }
      }
    }
    throw unknown(text, where);
  }

  private static QuestDbType geohash(String text, String argument, String where) {
    String size = argument == null ? "" : argument.strip();
    int unit = size.endsWith("C") ? 5 : size.endsWith("B") ? 1 : 0;
    int bits = unit == 0 ? 0 : unit * number(size.substring(0, size.length() - 1));
    if (bits < 1 || bits > QwpLimits.MAX_GEOHASH_BITS) {
      throw invalid(text, where, "needs a size of 1c to 12c or 1b to 60b, as in GEOHASH(6c)");
    }
    return new QuestDbType(QwpType.GEOHASH, bits, 0);
  }

  private static QuestDbType decimal(String text, String argument, String where) {
    String[] parts = argument == null ? new String[0] : argument.split(",");
    int precision = parts.length == 2 ? number(parts[0]) : 0;
    int scale = parts.length == 2 ? number(parts[1]) : -1;
    if (precision < 1 || precision > 76 || scale < 0 || scale > precision) {
      throw invalid(text, where, "needs a precision (1 to 76) and a scale, as in DECIMAL(18,3)");
    }
    return ofDecimal(precision, scale);
  }

  /** A decimal with the narrowest wire type for its precision. */
  static QuestDbType ofDecimal(int precision, int scale) {
    QwpType wide = precision <= 38 ? QwpType.DECIMAL128 : QwpType.DECIMAL256;
    return new QuestDbType(precision <= 18 ? QwpType.DECIMAL64 : wide, precision, scale);
  }

  /** The maximum precision of a wire decimal type; 0 for other types. */
  static int digits(QwpType type) {
    return switch (type) {
      case DECIMAL64 -> 18;
      case DECIMAL128 -> 38;
      case DECIMAL256 -> 76;
      default -> 0;
    };
  }

  private static int number(String text) {
    String digits = text.strip();
    return digits.matches("\\d{1,4}") ? Integer.parseInt(digits) : -1;
  }

  private static SfException unknown(String text, String where) {
    return invalid(
        text,
        where,
        "is not a QuestDB type; use BOOLEAN, BYTE, SHORT, INT, LONG, FLOAT, DOUBLE, SYMBOL,"
            + " VARCHAR, CHAR, TIMESTAMP, TIMESTAMP_NS, DATE, UUID, LONG256, IPV4, BINARY,"
            + " GEOHASH(6c), DECIMAL(18,3) or DOUBLE[]");
  }

  private static SfException invalid(String text, String where, String problem) {
    return OptionRules.invalid("%s: '%s' %s.".formatted(where, text.strip(), problem));
  }

  /**
   * Reads the option {@code column_types}: {@code dev UUID, g GEOHASH(6c)}.
   *
   * @return types by column name as written, in order
   */
  static Map<String, QuestDbType> parseList(String text) {
    Map<String, QuestDbType> types = new LinkedHashMap<>();
    for (String entry : text.split(",(?![^(]*\\))")) {
      String stripped = entry.strip();
      int gap = columnEnd(stripped);
      if (gap < 0) {
        throw invalid(entry, "column_types", "needs a column and a type, as in \"dev UUID\"");
      }
      String column = unquoted(stripped.substring(0, gap).strip());
      QuestDbType type =
          parse(stripped.substring(gap + 1), "column_types, column '" + column + "'");
      if (types.put(column, type) != null) {
        throw OptionRules.conflict("column_types names column '" + column + "' twice; keep one.");
      }
    }
    return types;
  }

  private static int columnEnd(String entry) {
    if (entry.startsWith("`") || entry.startsWith("\"")) {
      int close = entry.indexOf(entry.charAt(0), 1);
      return close > 0 && close + 1 < entry.length() ? close + 1 : -1;
    }
    return entry.indexOf(' ');
  }

  private static String unquoted(String name) {
    boolean quoted = name.length() > 2 && (name.startsWith("`") || name.startsWith("\""));
    return quoted ? name.substring(1, name.length() - 1) : name;
  }

  /** Whether the column holds points in time. */
  public boolean isTime() {
    return type == QwpType.TIMESTAMP || type == QwpType.TIMESTAMP_NANOS || type == QwpType.DATE;
  }

  /** The type in DDL syntax. */
  public String ddl() {
    return switch (type) {
      case GEOHASH -> "GEOHASH(" + precision + "b)";
      case DECIMAL64, DECIMAL128, DECIMAL256 -> "DECIMAL(" + precision + "," + scale + ")";
      case DOUBLE_ARRAY -> "DOUBLE" + "[]".repeat(precision);
      case TIMESTAMP_NANOS -> "TIMESTAMP_NS";
      case IPV4 -> "IPv4";
      default -> type.name();
    };
  }
}
