package org.questdbsf.verify.trials;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.sender.Sender;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.verify.sandbox.BareConnection;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** Whether values come back unchanged, through SQL and through the read connection. */
final class TypeTrials {
  private TypeTrials() {}

  static List<Trial> all() {
    return List.of(
        edges("numbers", "BOOLEAN, BYTE, SHORT, INT, LONG, FLOAT and DOUBLE", EdgeColumn.numbers()),
        edges("texts", "CHAR, SYMBOL, VARCHAR, STRING and BINARY", EdgeColumn.texts()),
        edges("times", "DATE, TIMESTAMP and TIMESTAMP_NS", EdgeColumn.times()),
        edges("decimals", "DECIMAL columns of 2 to 76 digits", EdgeColumn.decimals()),
        edges("identifiers", "UUID, LONG256, IPv4 and GEOHASH", EdgeColumn.identifiers()),
        edges("arrays", "arrays of one to three dimensions", EdgeColumn.arrays()),
        new Trial(
            "designated-times",
            "designated timestamps keep their precision, or get the server's time",
            "a timestamp column of that type, and rows without a timestamp",
            TypeTrials::designatedTimes),
        new Trial(
            "conversions",
            "a wider column stores a value exactly, and no value is rounded",
            "columns whose type differs from that of the rows; cast them in the job",
            TypeTrials::conversions));
  }

  private static Trial edges(String name, String types, List<EdgeColumn> columns) {
    return new Trial(
        name,
        types + " keep their boundary values",
        "columns of that type; choose another with column_types",
        box -> roundTrip(box, columns));
  }

  private static void roundTrip(Sandbox box, List<EdgeColumn> edges)
      throws SqlFailure, InterruptedException {
    String table = EdgeColumn.store(box, edges);
    TableDescription described = box.db().require(table);
    for (EdgeColumn one : edges) {
      String listed = described.columns().getOrDefault(one.column().name(), "no such column");
      Expect.that(
          ColumnType.find(listed).equals(one.column().type()),
          "a column of type " + one.column().serverType(),
          listed);
    }
    compareBySql(box, table, edges);
    List<PlainColumn> columns = edges.stream().map(EdgeColumn::column).toList();
    List<List<Object>> read = TrialReads.rows(box, TrialReads.select(table, columns), columns);
    for (int i = 0; i < edges.size(); i++) {
      Expect.rows(
          "a read of " + columns.get(i).serverType(),
          edges.get(i).values(),
          TrialReads.column(read, i));
    }
  }

  /** JSON has no BINARY, and another form for geohashes, so only a read compares those. */
  private static void compareBySql(Sandbox box, String table, List<EdgeColumn> edges)
      throws SqlFailure, InterruptedException {
    List<EdgeColumn> shown =
        edges.stream()
            .filter(one -> !one.column().is(QwpType.BINARY) && !one.column().is(QwpType.GEOHASH))
            .toList();
    String list = shown.stream().map(TypeTrials::forJson).collect(Collectors.joining(", "));
    List<List<Object>> rows = box.query("SELECT " + list + " FROM " + table);
    for (int i = 0; i < shown.size(); i++) {
      EdgeColumn one = shown.get(i);
      List<Object> stored =
          TrialReads.column(rows, i).stream()
              .map(value -> CellValues.ofJson(value, one.type()))
              .toList();
      Expect.rows("the stored " + one.column().serverType(), one.values(), stored);
    }
  }

  private static String forJson(EdgeColumn one) {
    String name = one.column().name();
    return one.type().isTime() ? "cast(" + name + " AS long)" : name;
  }

  private static void designatedTimes(Sandbox box) throws SqlFailure, InterruptedException {
    Sender sender = box.sender();
    for (QwpType type : List.of(QwpType.TIMESTAMP, QwpType.TIMESTAMP_NANOS)) {
      ChronoUnit unit = type == QwpType.TIMESTAMP ? ChronoUnit.MICROS : ChronoUnit.NANOS;
      String table = box.create(Tick.table(box.name(unit.name()), type));
      List<Long> times = List.of(0L, 1L, unit.between(Instant.EPOCH, Tick.day(0).end()) - 1);
      for (long time : times) {
        sender.table(table).longColumn("v", time).at(time, unit);
      }
      Instant before = Instant.EPOCH.plus(box.db().nowMicros(), ChronoUnit.MICROS);
      box.drain(sender);
      box.expect(
          "the timestamps in " + type,
          table,
          times.stream()
              .map(time -> new Tick(Instant.EPOCH.plus(time, unit), null, time))
              .toList());
      sender.table(table).longColumn("v", -1).atNow();
      box.drain(sender);
      TimeRanges now = TimeRanges.of(before.minusSeconds(1), before.plusSeconds(120));
      Expect.equal(
          "the rows with the server's time",
          1L,
          box.db().counts().count(box.db().require(table), now));
    }
  }

  private static void conversions(Sandbox box) throws Exception {
    List<EdgeColumn> sent =
        List.of(
            EdgeColumn.of("BYTE", -128L),
            EdgeColumn.of("SHORT", 32_767L),
            EdgeColumn.of("INT", 16_777_217L, null),
            EdgeColumn.of("LONG", Long.MAX_VALUE, null),
            EdgeColumn.of("FLOAT", 0.1f, null),
            EdgeColumn.of("VARCHAR", "é", null));
    List<EdgeColumn> stored =
        List.of(
            retyped(sent.get(0), "LONG", -128L),
            retyped(sent.get(1), "FLOAT", 32_767f),
            retyped(sent.get(2), "DOUBLE", 16_777_217d, null),
            retyped(sent.get(3), "DECIMAL(19,0)", BigDecimal.valueOf(Long.MAX_VALUE), null),
            retyped(sent.get(4), "DOUBLE", (double) 0.1f, null),
            retyped(sent.get(5), "SYMBOL", "é", null));
    TableSpec.Builder spec = TableSpec.builder(box.name("t")).designated("ts", QwpType.TIMESTAMP);
    stored.forEach(
        one -> spec.column(one.column().name(), one.type().type(), one.column().serverType()));
    String table = box.create(spec);
    EdgeColumn.write(box, table, sent);
    compareBySql(box, table, stored);

    String floats = stored.get(1).column().name();
    List<EdgeColumn> tooFine = List.of(retyped(stored.get(1), "LONG", 16_777_217L));
    Expect.refused(
        "16777217 for a FLOAT column",
        () -> EdgeColumn.write(box, table, tooFine),
        ErrorCode.VALUE_INVALID,
        ErrorCode.TABLE_MISMATCH);
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(
          table,
          row -> {
            row.column(floats, QwpType.LONG).putLong(16_777_217L);
            row.designated(QwpType.TIMESTAMP).putLong(EdgeColumn.timeOf(EdgeColumn.ROWS));
          });
      if (bare.reply() instanceof ServerReply.Ok) {
        box.knownFault(
            "the server acknowledges a value that it must round, such as 16777217 in a FLOAT"
                + " column",
            "the connector looks up the column's type and rejects the row, unless you set"
                + " sql_path=off");
      }
    }
  }

  /** A column of the same name with another type. */
  private static EdgeColumn retyped(EdgeColumn source, String type, Object... values) {
    return new EdgeColumn(new PlainColumn(source.column().name(), type), Arrays.asList(values));
  }
}
