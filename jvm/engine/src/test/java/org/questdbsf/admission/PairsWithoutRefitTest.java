package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.qwp.QwpType;

/** Compares the pairs of types that need no refit with a real server's recorded behaviour. */
class PairsWithoutRefitTest {
  private static final Set<QwpType> TEXTS = EnumSet.of(QwpType.VARCHAR, QwpType.SYMBOL);
  private static final Set<QwpType> DECIMALS =
      EnumSet.of(QwpType.DECIMAL64, QwpType.DECIMAL128, QwpType.DECIMAL256);
  private static final List<String> TEXT_COLUMNS = List.of("STRING", "VARCHAR", "SYMBOL");

  /** Null is sent as zero in these. */
  private static final Set<QwpType> WITHOUT_NULL =
      EnumSet.of(QwpType.BOOLEAN, QwpType.BYTE, QwpType.SHORT, QwpType.CHAR);

  /** Values that are refused before they are sent. */
  private static final Set<String> NEVER_SENT = Set.of("MIN", "inf");

  /** What a server showed of each value of each wire type, by column. */
  private final Map<QwpType, Map<String, Map<String, String>>> shown = new LinkedHashMap<>();

  private final Set<String> columns = new LinkedHashSet<>();

  PairsWithoutRefitTest() throws IOException {
    try (InputStream in = PairsWithoutRefitTest.class.getResourceAsStream("coercions.tsv")) {
      String all = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      for (String line : all.split("\n")) {
        if (!line.startsWith("#")) {
          String[] cell = line.split("\t");
          columns.add(cell[2]);
          if (!NEVER_SENT.contains(cell[1])) {
            shown
                .computeIfAbsent(QwpType.valueOf(cell[0]), t -> new LinkedHashMap<>())
                .computeIfAbsent(cell[1], v -> new LinkedHashMap<>())
                .put(cell[2], cell[3]);
          }
        }
      }
    }
  }

  @Test
  void theRecordIsComplete() {
    assertEquals(EnumSet.allOf(QwpType.class), EnumSet.copyOf(shown.keySet()));
    assertEquals(29, columns.size());
  }

  /** No value that fits is changed or refused. */
  @Test
  void whatFitsReadsBackTheSame() {
    List<String> wrong = new ArrayList<>();
    forEachPair((type, value, column, fits) -> {
      if (fits && !isSame(type, value, column)) {
        wrong.add(type + " " + value + " in " + column + ": " + shownIn(type, value, column));
      }
    });
    assertEquals(List.of(), wrong);
  }

  /** The other way: nothing is left out that would do, but for what is meant to be left out. */
  @Test
  void whatReadsBackTheSameFits() {
    Set<String> missing = new TreeSet<>();
    for (QwpType type : shown.keySet()) {
      for (String column : columns) {
        boolean text = TEXT_COLUMNS.contains(column) && !TEXTS.contains(type);
        boolean all =
            shown.get(type).keySet().stream().allMatch(value -> isSame(type, value, column));
        if (all && !text && !DECIMALS.contains(type) && !fits(type, "", column)) {
          missing.add(type + " in " + column);
        }
      }
    }
    // The samples are too few here: LONG has 19 digits and no room for three, FLOAT has 0.1 as
    // well.
    missing.remove("LONG in DECIMAL(18,2)");
    missing.removeIf(pair -> pair.startsWith("FLOAT in DECIMAL("));
    assertEquals(Set.of(), missing);
  }

  private interface Pair {
    void visit(QwpType type, String value, String column, boolean fits);
  }

  private void forEachPair(Pair pair) {
    shown.forEach((type, values) ->
        values
            .keySet()
            .forEach(value -> {
              for (String column : columns) {
                pair.visit(type, value, column, fits(type, value, column));
              }
            }));
  }

  private static boolean fits(QwpType type, String value, String column) {
    Optional<ColumnType> source = new TableSpec.Column("x", type, sqlType(type, value)).values();
    return source.isPresent() && ColumnType.parse(column, "record").holdsAll(source.get());
  }

  /** The type that carries a value of the record. */
  private static String sqlType(QwpType type, String value) {
    return switch (type) {
      case GEOHASH -> value.endsWith("b") ? "GEOHASH(" + value + ")" : "GEOHASH(20b)";
      case DOUBLE_ARRAY -> value.startsWith("[[") ? "DOUBLE[][]" : "DOUBLE[]";
      case DECIMAL64, DECIMAL128, DECIMAL256 -> {
        int digits = type == QwpType.DECIMAL64 ? 18 : type == QwpType.DECIMAL128 ? 38 : 76;
        int point = value.indexOf('.');
        int scale =
            value.contains("s")
                ? Integer.parseInt(value.substring(value.indexOf('s') + 1))
                : point < 0 ? 0 : value.length() - point - 1;
        yield "DECIMAL(" + digits + "," + scale + ")";
      }
      case LONG_ARRAY -> "LONG[]";
      default -> type.name();
    };
  }

  private String shownIn(QwpType type, String value, String column) {
    return shown.get(type).get(value).get(column);
  }

  private boolean isSame(QwpType type, String value, String column) {
    String there = shownIn(type, value, column);
    if (value.equals("NULL") && WITHOUT_NULL.contains(type)) {
      return true;
    }
    if (value.equals("NULL") || value.equals("NaN")) {
      return "None".equals(there) || there != null && isOwn(type, column);
    }
    String own = ownText(type, value);
    if (type == QwpType.TIMESTAMP && column.equals("TIMESTAMP_NS")) {
      own = own.replace("Z", "000Z");
    }
    return there != null && (there.equals(own) || isNumber(type) && equalNumbers(own, there));
  }

  private static boolean isOwn(QwpType type, String column) {
    return column.equals(type.name());
  }

  /** What is shown of it in a column of its own type. */
  private String ownText(QwpType type, String value) {
    return switch (type) {
      case TIMESTAMP_NANOS -> shownIn(type, value, "TIMESTAMP_NS");
      case IPV4 -> shownIn(type, value, "IPv4");
      case DOUBLE_ARRAY -> shownIn(type, value, value.startsWith("[[") ? "DOUBLE[][]" : "DOUBLE[]");
      case LONG_ARRAY -> value;
      case GEOHASH ->
          switch (value) {
            case "5b" -> shownIn(type, value, "GEOHASH(1c)");
            case "20b" -> shownIn(type, value, "GEOHASH(4c)");
            case "60b" -> shownIn(type, value, "GEOHASH(12c)");
            default -> "of " + value;
          };
      case DECIMAL64, DECIMAL128, DECIMAL256 -> value.replaceFirst("s\\d+$", "");
      default -> shownIn(type, value, type.name());
    };
  }

  private static boolean isNumber(QwpType type) {
    return switch (type) {
      case BYTE, SHORT, INT, LONG, FLOAT, DOUBLE, DECIMAL64, DECIMAL128, DECIMAL256 -> true;
      default -> false;
    };
  }

  /** A quoted number is that of a decimal. */
  private static boolean equalNumbers(String a, String b) {
    try {
      return new BigDecimal(a).compareTo(new BigDecimal(b.replace("'", ""))) == 0;
    } catch (NumberFormatException e) {
      return false;
    }
  }
}
