package org.questdbsf.table;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * Maps wire types to QuestDB's column types. Selects the type of a new column and decides whether
 * an existing column stores values unchanged.
 *
 * <p>The server performs many more conversions than this class allows, often silently: a LONG in a
 * DOUBLE column loses digits, nanoseconds in a TIMESTAMP column lose three, and a string in a CHAR
 * column loses all but its first character. So a pair fits only if every value of the wire type
 * reads back as the same value. A number stored as text does not count as the same value.
 */
public final class TableTypes {
  private static final Pattern GEOHASH = Pattern.compile("GEOHASH\\((\\d+)([CB])\\)");
  private static final Pattern DECIMAL = Pattern.compile("DECIMAL\\((\\d+),\\s*(\\d+)\\)");

  /** Pseudo-type for LONG values that a numeric column either stores exactly or refuses. */
  private static final String WHOLE_NUMBERS = "whole numbers";

  private TableTypes() {}

  /** Returns the default SQL type of a new column with this wire type. */
  public static String sqlName(QwpType type) {
    return switch (type) {
      case TIMESTAMP_NANOS -> "TIMESTAMP_NS";
      case DOUBLE_ARRAY -> "DOUBLE[]";
      case LONG_ARRAY ->
          throw new SfException(
              ErrorCode.TYPE_UNSUPPORTED, "QuestDB has no LONG[]; write DOUBLE[] or VARCHAR.");
      case DECIMAL64 -> "DECIMAL(18,3)";
      case DECIMAL128 -> "DECIMAL(38,10)";
      case DECIMAL256 -> "DECIMAL(76,10)";
      case GEOHASH -> "GEOHASH(12c)";
      default -> type.name();
    };
  }

  /** Describes a plain sender's column, marking integers that a narrower type would not alter. */
  public static TableSpec.Column plain(ColumnBuffer column) {
    return column.holdsPlainNumbers()
        ? new TableSpec.Column(column.name(), column.type(), WHOLE_NUMBERS)
        : plain(column.name(), column.type());
  }

  /**
   * Describes a plain sender's column. Decimal digits, geohash precision and array dimensions can
   * vary by frame. The server checks them and refuses a mismatch.
   */
  static TableSpec.Column plain(String name, QwpType type) {
    String sqlType =
        switch (type) {
          case DECIMAL64, DECIMAL128, DECIMAL256 -> "DECIMAL";
          case GEOHASH, DOUBLE_ARRAY -> type.name();
          default -> sqlName(type);
        };
    return new TableSpec.Column(name, type, sqlType);
  }

  /**
   * Whether a table column stores the rows' values unchanged. Each case lists all compatible column
   * types for a wire type. The comments show what the server does with other column types.
   */
  static boolean fits(TableSpec.Column column, String tableType) {
    String type = tableType.toUpperCase(Locale.ROOT);
    return switch (column.type()) {
      case BOOLEAN -> isOneOf(type, "BOOLEAN"); // as numbers: 1; as text: true
      // Integers as times: units since 1970; INT as IPV4: its bits; all convert to text.
      case BYTE ->
          isOneOf(type, "BYTE", "SHORT", "INT", "LONG", "FLOAT", "DOUBLE") || hasDigits(type, 3);
      case SHORT -> isOneOf(type, "SHORT", "INT", "LONG", "FLOAT", "DOUBLE") || hasDigits(type, 5);
      case INT ->
          isOneOf(type, "INT", "LONG", "DOUBLE") || hasDigits(type, 10); // as FLOAT: rounded
      case LONG -> longFits(column.sqlType(), type);
      case FLOAT -> isOneOf(type, "FLOAT", "DOUBLE"); // as integers: NaN is 0; DECIMAL: inf is null
      case DOUBLE -> isOneOf(type, "DOUBLE"); // as FLOAT: rounded, 1e300 is null
      case SYMBOL -> isOneOf(type, "SYMBOL", "VARCHAR", "STRING");
      // As CHAR and GEOHASH: truncated; as numbers, times, UUID, LONG256: parsed; as BINARY: its
      // bytes.
      case VARCHAR -> isOneOf(type, "VARCHAR", "STRING", "SYMBOL");
      case CHAR -> isOneOf(type, "CHAR"); // as text: a null, which is sent as 0, becomes U+0000
      case BINARY -> isOneOf(type, "BINARY"); // as numbers, DATE and GEOHASH: parsed as text
      // As text: truncated to milliseconds. TIMESTAMP_NS ends in 2262; servers refuse later times.
      case TIMESTAMP -> isOneOf(type, "TIMESTAMP", "TIMESTAMP_NS");
      case TIMESTAMP_NANOS -> isOneOf(type, "TIMESTAMP_NS"); // as TIMESTAMP: truncated to micros
      case DATE -> isOneOf(type, "DATE"); // as TIMESTAMP: refused
      case UUID -> isOneOf(type, "UUID");
      case LONG256 -> isOneOf(type, "LONG256");
      case IPV4 -> isOneOf(type, "IPV4");
      case GEOHASH -> geohashFits(column.sqlType(), type); // as text: its bits
      case DECIMAL64, DECIMAL128, DECIMAL256 -> decimalFits(column.sqlType(), type);
      case DOUBLE_ARRAY -> arrayFits(column.sqlType(), type);
      case LONG_ARRAY -> false; // as DOUBLE[]: the bits of the longs read as doubles
    };
  }

  private static boolean isOneOf(String type, String... types) {
    return List.of(types).contains(type);
  }

  /** Whether the type is a decimal with at least {@code digits} digits before the point. */
  private static boolean hasDigits(String type, int digits) {
    Matcher m = DECIMAL.matcher(type);
    return m.matches() && Integer.parseInt(m.group(1)) - Integer.parseInt(m.group(2)) >= digits;
  }

  /** An INT column turns -2^31 into null, and a DOUBLE column rounds values beyond 2^53. */
  private static boolean longFits(String rowType, String type) {
    return isOneOf(type, "LONG")
        || hasDigits(type, 19)
        || rowType.equals(WHOLE_NUMBERS) && isOneOf(type, "BYTE", "SHORT", "INT", "DOUBLE");
  }

  private static boolean arrayFits(String rowType, String type) {
    return type.startsWith("DOUBLE[")
        && (rowType.equals("DOUBLE_ARRAY") || dimensions(rowType) == dimensions(type));
  }

  private static long dimensions(String type) {
    return type.chars().filter(c -> c == '[').count();
  }

  private static boolean geohashFits(String rowType, String type) {
    int bits = geohashBits(type);
    return bits > 0 && (rowType.equals("GEOHASH") || bits == geohashBits(rowType));
  }

  private static int geohashBits(String type) {
    Matcher m = GEOHASH.matcher(type.toUpperCase(Locale.ROOT));
    return m.matches() ? Integer.parseInt(m.group(1)) * (m.group(2).equals("C") ? 5 : 1) : -1;
  }

  private static boolean decimalFits(String rowType, String type) {
    Matcher to = DECIMAL.matcher(type);
    if (!to.matches() || rowType.equals("DECIMAL")) {
      return to.matches();
    }
    Matcher from = DECIMAL.matcher(rowType.toUpperCase(Locale.ROOT));
    return from.matches()
        && Integer.parseInt(to.group(2)) >= Integer.parseInt(from.group(2))
        && hasDigits(type, Integer.parseInt(from.group(1)) - Integer.parseInt(from.group(2)));
  }
}
