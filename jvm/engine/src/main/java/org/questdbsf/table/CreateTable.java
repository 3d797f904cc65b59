package org.questdbsf.table;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;

/**
 * Builds CREATE TABLE statements for QuestDB, with every name quoted. A statement travels in the
 * request header, whose size is limited. Columns that do not fit are created from the rows or added
 * one by one.
 */
public final class CreateTable {
  /**
   * The maximum encoded statement size. Servers allow 64 KB headers by default, some proxies 16 KB.
   */
  private static final int MOST_BYTES = 12 * 1024;

  private static final int SHOWN_CHARACTERS = 200;
  private static final Set<String> PARTITIONS = Set.of("HOUR", "DAY", "WEEK", "MONTH", "YEAR");
  private static final String TTL =
      "[1-9][0-9]{0,6} ?(H|D|W|M|Y|HOURS?|DAYS?|WEEKS?|MONTHS?|YEARS?)";

  private CreateTable() {}

  /**
   * Builds the statement for a WAL table with its designated timestamp, its dedup keys, and as many
   * of the other columns as fit.
   *
   * @param designated name of the designated timestamp
   * @param designatedAt how many of the columns come before it
   * @param ttl such as {@code 30 DAYS} or {@code 2h}, or null
   * @param dedupKeys columns of DEDUP UPSERT KEYS, or empty for no dedup; QuestDB requires them to
   *     include the designated timestamp
   * @throws SfException CONFIG_INVALID_VALUE, CONFIG_MISSING or NAME_INVALID
   */
  public static String statement(
      String table,
      List<TableSpec.Column> columns,
      String designated,
      QwpType designatedType,
      int designatedAt,
      String partitionBy,
      String ttl,
      List<String> dedupKeys) {
    if (designated == null) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "table '%s' cannot be created without a designated timestamp; name its column."
              .formatted(table));
    }
    for (TableSpec.Column column : columns) {
      if (Names.fold(column.name()).equals(Names.fold(designated))) {
        throw new SfException(
            ErrorCode.NAME_INVALID,
            ("table '%s' cannot be created with '%s' as an ordinary column and '%s' as its"
                    + " designated timestamp; rename the column, or name it as the timestamp.")
                .formatted(table, column.name(), designated));
      }
    }
    String time = identifier(designated);
    StringBuilder sql = new StringBuilder(") TIMESTAMP(").append(time).append(")");
    sql.append(" PARTITION BY ").append(partition(partitionBy));
    if (ttl != null) {
      sql.append(" TTL ").append(ttl(ttl));
    }
    sql.append(" WAL");
    if (!dedupKeys.isEmpty()) {
      sql.append(" DEDUP UPSERT KEYS").append(keys(table, columns, designated, dedupKeys));
    }
    String begin = "CREATE TABLE IF NOT EXISTS " + identifier(table) + " (";
    time += " " + TableTypes.sqlName(designatedType);
    int room = MOST_BYTES - bytes(begin) - bytes(time) - bytes(sql);
    Set<TableSpec.Column> chosen = fitting(columns, dedupKeys, room);
    StringJoiner list = new StringJoiner(", ");
    for (int i = 0; i <= columns.size(); i++) {
      if (i == designatedAt) {
        list.add(time);
      }
      if (i < columns.size() && chosen.contains(columns.get(i))) {
        list.add(definition(columns.get(i)));
      }
    }
    return begin + list + sql;
  }

  /**
   * Selects the columns that fit: always the keys, then those for which the server would infer
   * another type, then the rest.
   */
  private static Set<TableSpec.Column> fitting(
      List<TableSpec.Column> columns, List<String> keys, int room) {
    Set<String> keyNames = keys.stream().map(Names::fold).collect(Collectors.toSet());
    Set<TableSpec.Column> chosen = new HashSet<>();
    int left = room;
    for (int rank = 0; rank <= 2; rank++) {
      for (TableSpec.Column column : columns) {
        boolean key = keyNames.contains(Names.fold(column.name()));
        int bytes = bytes(definition(column));
        if (rank == (key ? 0 : isMadeByRows(column) ? 2 : 1) && (key || bytes <= left)) {
          left -= bytes;
          chosen.add(column);
        }
      }
    }
    return chosen;
  }

  /** Whether the server would create exactly this column from the first row that has it. */
  static boolean isMadeByRows(TableSpec.Column column) {
    return column.type() != QwpType.LONG_ARRAY // QuestDB has no such column type
        && column.equals(TableTypes.plain(column.name(), column.type()));
  }

  private static String definition(TableSpec.Column column) {
    return identifier(column.name()) + " " + column.sqlType();
  }

  /** Builds the statement that adds a column. WAL tables accept only one column per statement. */
  static String addition(String table, TableSpec.Column column) {
    return "ALTER TABLE " + identifier(table) + " ADD COLUMN IF NOT EXISTS " + definition(column);
  }

  /** The URL-encoded size of a statement fragment, including the preceding comma and space. */
  private static int bytes(CharSequence part) {
    return URLEncoder.encode(part.toString(), StandardCharsets.UTF_8).length() + 4;
  }

  /** Abbreviates a long statement for display. */
  static String shown(String sql) {
    return sql.length() <= 2 * SHOWN_CHARACTERS
        ? sql
        : sql.substring(0, SHOWN_CHARACTERS) + "… (" + sql.length() + " characters)";
  }

  private static StringJoiner keys(
      String table, List<TableSpec.Column> columns, String designated, List<String> dedupKeys) {
    List<String> names = new ArrayList<>();
    columns.forEach(column -> names.add(column.name().toLowerCase(Locale.ROOT)));
    names.add(designated.toLowerCase(Locale.ROOT));
    StringJoiner keys = new StringJoiner(", ", "(", ")");
    for (String key : dedupKeys) {
      if (!names.contains(key.toLowerCase(Locale.ROOT))) {
        throw new SfException(
            ErrorCode.CONFIG_INVALID_VALUE,
            "dedup_keys names '%s', which is no column of table '%s'; it has %s."
                .formatted(key, table, names));
      }
      keys.add(identifier(key));
    }
    return keys;
  }

  /** Quotes a name as an SQL identifier. */
  static String identifier(String name) {
    boolean control = name.chars().anyMatch(Character::isISOControl);
    if (name.isEmpty() || control || name.indexOf('"') >= 0) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          ("name '%s' is empty or has a double quote or control character; rename the column"
                  + " or table.")
              .formatted(name.replaceAll("\\p{Cntrl}", "?")));
    }
    return '"' + name + '"';
  }

  /** Quotes a string as an SQL literal. */
  static String text(String value) {
    return "'" + value.replace("'", "''") + "'";
  }

  private static String partition(String unit) {
    String upper = unit.toUpperCase(Locale.ROOT);
    if (!PARTITIONS.contains(upper)) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "partition_by=" + unit + " is not known; give HOUR, DAY, WEEK, MONTH or YEAR.");
    }
    return upper;
  }

  private static String ttl(String ttl) {
    String upper = ttl.strip().toUpperCase(Locale.ROOT);
    if (!upper.matches(TTL)) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "ttl=" + ttl + " is no time to live; give a number and a unit, for example 30 DAYS.");
    }
    return upper;
  }
}
