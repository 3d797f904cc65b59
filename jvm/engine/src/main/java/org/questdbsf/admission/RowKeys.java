package org.questdbsf.admission;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Spells the deduplication keys of a frame's rows and of stored rows as the same text. A key that
 * cannot be compared is left out, or ends the text of a frame's row early. So a row may replace
 * only the stored rows whose text starts with its own.
 */
public final class RowKeys {
  private static final char END = 0;

  private enum Kind {
    TEXT,
    INTEGER,
    UUID,
    TIME
  }

  private record Key(String name, Kind kind) {}

  private final StoredFrame frame;
  private final boolean inNanos;
  private final List<Key> keys;
  private final Map<String, StoredColumn> columns = new HashMap<>(); // by folded name
  private final StoredColumn times;

  /** Prepares the keys of a frame's rows. */
  public RowKeys(TableDescription table, StoredFrame frame) {
    this.frame = frame;
    this.inNanos = isInNanos(table);
    this.keys = keysOf(table);
    frame.columns().forEach(column -> columns.put(Names.fold(column.name()), column));
    this.times = columns.get("");
  }

  private static boolean isInNanos(TableDescription table) {
    return table.designated().flatMap(table::columnType).filter("TIMESTAMP_NS"::equals).isPresent();
  }

  private static List<Key> keysOf(TableDescription table) {
    List<Key> keys = new ArrayList<>();
    for (String name : table.dedupKeys()) {
      Kind kind =
          switch (table.columnType(name).orElse("")) {
            case "SYMBOL", "VARCHAR", "STRING", "CHAR" -> Kind.TEXT;
            case "BYTE", "SHORT", "INT", "LONG" -> Kind.INTEGER;
            case "UUID" -> Kind.UUID;
            case "TIMESTAMP", "TIMESTAMP_NS", "DATE" -> Kind.TIME;
            default -> null;
          };
      if (kind != null && !name.equalsIgnoreCase(table.designated().orElse(null))) {
        keys.add(new Key(name, kind));
      }
    }
    return keys;
  }

  /** Selects, from the table {@code s}, a row's microseconds and then the rest of its keys. */
  static String selection(TableDescription table) {
    String time = "s." + Sql.identifier(table.designated().orElseThrow());
    List<String> values = new ArrayList<>();
    values.add(micros(time));
    values.add(isInNanos(table) ? "cast(" + time + " AS long) % 1000" : "0");
    for (Key key : keysOf(table)) {
      String column = "s." + Sql.identifier(key.name);
      values.add(key.kind == Kind.TIME ? micros(column) : column);
    }
    for (int i = 0; i < values.size(); i++) {
      values.set(i, values.get(i) + " k" + i);
    }
    return String.join(", ", values);
  }

  private static String micros(String time) {
    return "cast(cast(" + time + " AS timestamp) AS long)";
  }

  /** The text of a row of {@link #selection}. */
  static String textOf(List<Object> stored) {
    StringBuilder text = new StringBuilder();
    stored.forEach(value -> append(text, value));
    return text.toString();
  }

  /** Trailing spaces are ignored, because a recorded CHAR(n) pads its values. */
  private static void append(StringBuilder text, Object value) {
    text.append(Objects.toString(value, "").stripTrailing()).append(END);
  }

  /** False if the row gets the server's time. */
  boolean hasTime(int row) {
    return times != null && !times.isNull(row);
  }

  /** The designated timestamp of a row that has one. */
  public long micros(int row) {
    return times.integer(row) / (times.type() == QwpType.TIMESTAMP_NANOS ? 1000 : 1);
  }

  String text(int row) {
    boolean hasNanos = inNanos && times.type() == QwpType.TIMESTAMP_NANOS;
    StringBuilder text = new StringBuilder();
    append(text, micros(row));
    append(text, hasNanos ? times.integer(row) % 1000 : 0);
    for (Key key : keys) {
      Object value = value(key.kind, columns.get(Names.fold(key.name)), row);
      if (value == null) {
        break;
      }
      append(text, value);
    }
    return text.toString();
  }

  /** Null if only its conversion tells what is stored, as for a null that may become 0. */
  private Object value(Kind kind, StoredColumn column, int row) {
    if (column == null || column.isNull(row)) {
      return kind == Kind.INTEGER ? null : "";
    }
    return switch (column.type()) {
      case SYMBOL -> ofText(kind, frame.symbol((int) column.integer(row)));
      case VARCHAR -> ofText(kind, column.span(row));
      case CHAR -> kind == Kind.TEXT ? String.valueOf((char) column.integer(row)) : null;
      case UUID -> new UUID(column.limb(row, 1), column.limb(row, 0));
      case BYTE, SHORT, INT, LONG -> kind == Kind.TIME ? null : Long.valueOf(column.integer(row));
      case TIMESTAMP -> ofTime(kind, column.integer(row));
      case TIMESTAMP_NANOS -> ofTime(kind, column.integer(row) / 1000);
      case DATE -> ofTime(kind, column.integer(row) * 1000);
      default -> null;
    };
  }

  private static String ofText(Kind kind, byte[] utf8) {
    String text = new String(utf8, StandardCharsets.UTF_8);
    return kind == Kind.TEXT ? text : kind == Kind.UUID ? text.toLowerCase(Locale.ROOT) : null;
  }

  private static Long ofTime(Kind kind, long micros) {
    return kind == Kind.TIME ? Long.valueOf(micros) : null;
  }
}
