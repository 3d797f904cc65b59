package org.questdbsf.verify.trials;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.IntStream;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.Sender;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** A column with the edge values of its type. Filters compare with the first two values. */
record EdgeColumn(PlainColumn column, List<Object> edges) {
  /** The rows of a table of such columns. It is more than one byte of a bitmap holds. */
  static final int ROWS = 11;

  private static final long FIRST_MILLI = -62_135_596_800_000L;
  private static final long LAST_MICRO = QwpLimits.MAX_DESIGNATED_MICROS;

  static EdgeColumn of(String type, Object... values) {
    String name = "c_" + type.toLowerCase(Locale.ROOT).replaceAll("\\W", "_");
    return new EdgeColumn(new PlainColumn(name, type), Arrays.asList(values));
  }

  static List<EdgeColumn> numbers() {
    return List.of(
        of("BOOLEAN", true, false),
        of("BYTE", 1L, -1L, 0L, -128L, 127L),
        of("SHORT", 1L, -1L, 0L, -32_768L, 32_767L),
        of("INT", 16_777_217L, -1L, 0L, null, -2_147_483_647L, 2_147_483_647L),
        of("LONG", (1L << 53) + 1, -1L, 0L, null, 1L << 53, -Long.MAX_VALUE, Long.MAX_VALUE),
        of(
            "FLOAT",
            0.1f,
            -1.5f,
            -0f,
            null,
            Math.nextUp(1f),
            Float.MIN_VALUE,
            Float.MAX_VALUE,
            -Float.MAX_VALUE),
        of(
            "DOUBLE",
            0.1 + 0.2,
            16_777_217d,
            -0d,
            null,
            Math.PI,
            Double.MIN_VALUE,
            Double.MAX_VALUE,
            -Double.MAX_VALUE));
  }

  static List<EdgeColumn> texts() {
    Object[] texts = {
      "a_%b", "Zürich 東京 😀", "", null, "A_%B", "axyb", " a_%b ", "'\"\\\n\t", "long ".repeat(4000)
    };
    return List.of(
        of("CHAR", "a", "Z", "é", "東", "'"),
        of("SYMBOL", texts),
        of("VARCHAR", texts),
        of("STRING", texts),
        of("BINARY", "00", "ff00807f", "", null, "c3".repeat(4000)));
  }

  static List<EdgeColumn> times() {
    return List.of(
        of("DATE", 1_709_510_400_123L, 1L, 0L, null, -1L, FIRST_MILLI, LAST_MICRO / 1000),
        of(
            "TIMESTAMP",
            1_709_510_400_123_457L,
            125_998L,
            0L,
            null,
            -1L,
            FIRST_MILLI * 1000,
            LAST_MICRO),
        of(
            "TIMESTAMP_NS",
            1_709_510_400_123_456_789L,
            1L,
            0L,
            null,
            -1L,
            -Long.MAX_VALUE,
            Long.MAX_VALUE));
  }

  /** One for each width in which a server stores decimals. */
  static List<EdgeColumn> decimals() {
    return List.of(
        decimal(2, 1),
        decimal(4, 0),
        decimal(9, 3),
        decimal(18, 6),
        decimal(38, 10),
        decimal(76, 38));
  }

  private static EdgeColumn decimal(int digits, int scale) {
    BigDecimal step = BigDecimal.valueOf(1, scale);
    BigDecimal most = new BigDecimal(new BigInteger("9".repeat(digits)), scale);
    return of(
        ColumnType.ofDecimal(digits, scale).ddl(),
        step,
        step.negate(),
        BigDecimal.valueOf(0, scale),
        null,
        most,
        most.negate());
  }

  static List<EdgeColumn> identifiers() {
    return List.of(
        of(
            "UUID",
            "01234567-89ab-cdef-fedc-ba9876543210",
            new UUID(-1, -1).toString(),
            new UUID(0, 0).toString(),
            null),
        of("LONG256", "1", "123456789abcdef".repeat(4), "0", null, "f".repeat(64)),
        of("IPv4", "192.0.2.1", "128.0.0.0", "0.0.0.1", null, "255.255.255.255"),
        geohash(1),
        geohash(15),
        geohash(30),
        geohash(60));
  }

  private static EdgeColumn geohash(int bits) {
    return of("GEOHASH(" + bits + "b)", 1L, 0L, (1L << bits) - 1, null);
  }

  static List<EdgeColumn> arrays() {
    List<Double> edges = List.of(Math.PI, Double.NaN, -Double.MAX_VALUE);
    List<List<Double>> matrix = List.of(edges, List.of(1d, 2d, Double.MIN_VALUE));
    return List.of(
        of("DOUBLE[]", edges, List.of(0.1), List.of(), null),
        of("DOUBLE[][]", matrix, List.of(edges), null),
        of("DOUBLE[][][]", List.of(matrix, matrix), null));
  }

  ColumnType type() {
    return column.type().orElseThrow();
  }

  /** Its value in each row. */
  List<Object> values() {
    return IntStream.range(0, ROWS).mapToObj(row -> edges.get(row % edges.size())).toList();
  }

  /** The designated time of a row, in microseconds. */
  static long timeOf(int row) {
    return Tick.at(row, 0).micros();
  }

  /** Creates and fills a table with these columns, and returns its name. */
  static String store(Sandbox box, List<EdgeColumn> columns)
      throws SqlFailure, InterruptedException {
    TableSpec.Builder spec = TableSpec.builder(box.name("t")).designated("ts", QwpType.TIMESTAMP);
    columns.forEach(
        one -> spec.column(one.column.name(), one.type().type(), one.column.serverType()));
    String table = box.create(spec);
    write(box, table, columns);
    return table;
  }

  static void write(Sandbox box, String table, List<EdgeColumn> columns)
      throws SqlFailure, InterruptedException {
    Sender sender = box.sender();
    TableBlock block = sender.newBlock(table);
    for (int row = 0; row < ROWS; row++) {
      for (EdgeColumn one : columns) {
        CellValues.put(
            block.column(one.column.name(), one.type().type()), one.type(), one.values().get(row));
      }
      block.designated(QwpType.TIMESTAMP).putLong(timeOf(row));
      block.endRow();
    }
    sender.publish(block);
    box.drain(sender);
    box.db().requireApplied(table);
  }
}
