package org.questdbsf.spark.write.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.UserDefinedType;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.options.SfOptions;

class SchemaCheckTest {
  private static final String ALL =
      "bool boolean, i8 tinyint, i16 smallint, i32 int, i64 bigint, f32 float, f64 double,"
          + " dec decimal(10,2), big decimal(38,18), str string, bin binary, d date,"
          + " t timestamp, n timestamp_ntz, ad array<double>, af array<array<float>>,"
          + " ts timestamp";

  private static RowPlan plan(String schema, TableDescription live, String... options) {
    Map<String, String> map = new HashMap<>(Map.of("addr", "h:1", "table", "t"));
    for (int i = 0; i < options.length; i += 2) {
      map.put(options[i], options[i + 1]);
    }
    if (map.containsKey("table_column")) {
      map.remove("table");
    }
    FlatSchema flat = new FlatSchema(SfOptions.of(map), StructType.fromDDL(schema));
    return SchemaCheck.plan(flat.options(), flat.schema(), live);
  }

  private static void refused(ErrorCode code, String schema, String[] options, String... words) {
    Errors.of(code, () -> plan(schema, null, options), words);
  }

  private static String[] set(String... options) {
    return options;
  }

  private static TableDescription live(String... columns) {
    Map<String, String> types = new LinkedHashMap<>();
    for (int i = 0; i < columns.length; i += 2) {
      types.put(columns[i], columns[i + 1]);
    }
    return new TableDescription(
        "t", "T", 1, "t~1", types, Optional.of("ts"), "DAY", List.of(), null, true, false, false);
  }

  @Test
  void defaults() {
    assertEquals(
        "bool BOOLEAN, i8 INT, i16 INT, i32 INT, i64 LONG, f32 FLOAT, f64 DOUBLE,"
            + " dec DECIMAL(10,2), big DECIMAL(38,18), str VARCHAR, bin BINARY, d TIMESTAMP,"
            + " t TIMESTAMP, n TIMESTAMP, ad DOUBLE[], af DOUBLE[][], ts TIMESTAMP (designated)",
        plan(ALL, null, "timestamp", "ts").describe());
    assertNull(plan("a int", null, "server_timestamp", "on").designated());
    assertEquals(
        QwpType.TIMESTAMP_NANOS,
        plan("a int, l bigint", null, "timestamp", "l", "timestamp_unit", "ns")
            .designated()
            .target()
            .type());
  }

  @Test
  void optionThenLiveThenMetadataThenDefault() {
    StructType schema =
        new StructType(
            new StructField[] {
              withType("a", "SYMBOL"), withType("b", "SYMBOL"), field("c"), field("d")
            });
    SfOptions options = SfOptions.of(Map.of("addr", "h:1", "table", "t", "column_types", "a UUID"));
    RowPlan plan =
        SchemaCheck.plan(
            options, schema, live("a", "IPv4", "B", "VARCHAR", "C", "LONG256", "ts", "TIMESTAMP"));
    assertEquals("a UUID, b VARCHAR, c LONG256, d VARCHAR", plan.describe());
  }

  @Test
  void twoTypesForOneColumnConflictInAnyCase() {
    String[] both = set("symbols", "A", "column_types", "a UUID");
    refused(ErrorCode.CONFIG_CONFLICT, "a string", both, "'A'", "UUID");
    refused(ErrorCode.CONFIG_CONFLICT, "a string", set("column_types", "a UUID, A IPv4"), "twice");
  }

  @Test
  void onlyCharAndVarcharAreStringsByName() {
    assertEquals(SparkType.STRING, SparkType.of(DataType.fromDDL("char(3)")));
    assertEquals(SparkType.STRING, SparkType.of(DataType.fromDDL("varchar(3)")));
    assertEquals(SparkType.UNKNOWN, SparkType.of(new CharType()));
  }

  /** Spark names this type "char". */
  private static final class CharType extends UserDefinedType<Integer> {
    private static final long serialVersionUID = 1;

    @Override
    public DataType sqlType() {
      return DataTypes.IntegerType;
    }

    @Override
    public Object serialize(Integer value) {
      return value;
    }

    @Override
    public Integer deserialize(Object stored) {
      return (Integer) stored;
    }

    @Override
    public Class<Integer> userClass() {
      return Integer.class;
    }
  }

  private static StructField field(String name) {
    return DataTypes.createStructField(name, DataTypes.StringType, true);
  }

  private static StructField withType(String name, String type) {
    return DataTypes.createStructField(
        name,
        DataTypes.StringType,
        true,
        new MetadataBuilder().putString(TypeChoice.TYPE_METADATA, type).build());
  }

  @Test
  void theLiveTableDecides() {
    RowPlan plan =
        plan(
            "a smallint, b int, c date, d string, e decimal(10,2), n timestamp, ts timestamp",
            live(
                "a",
                "SHORT",
                "b",
                "LONG",
                "c",
                "DATE",
                "d",
                "SYMBOL",
                "e",
                "DECIMAL(20,4)",
                "n",
                "TIMESTAMP_NS",
                "ts",
                "TIMESTAMP_NS"),
            "timestamp",
            "ts");
    assertEquals(
        "a SHORT, b LONG, c DATE, d SYMBOL, e DECIMAL(20,4), n TIMESTAMP_NS,"
            + " ts TIMESTAMP_NS (designated)",
        plan.describe());
    Errors.of(
        ErrorCode.TABLE_MISMATCH, () -> plan("a binary", live("a", "INT")), "'a'", "INT", "BINARY");
    assertEquals(
        "a DECIMAL(10,2)", plan("a decimal(38,18)", live("a", "DECIMAL(10,2)")).describe());
  }

  /** A wrong guess of their unit would still look like a time, so they are named at the start. */
  @Test
  void longsThatBecomeTimesAreKnown() {
    assertEquals(List.of(), plan("l bigint, i bigint", null, "timestamp", "l").numbersAsTimes());
    for (String type : List.of("TIMESTAMP", "TIMESTAMP_NS", "DATE")) {
      assertEquals(List.of("l"), plan("l bigint", live("L", type)).numbersAsTimes());
    }
    assertEquals(List.of(), plan("l bigint", live("l", "LONG")).numbersAsTimes());
    assertEquals(List.of(), plan("t timestamp, d date", null, "timestamp", "t").numbersAsTimes());
  }

  /** The times would silently go to another column than the one that is named. */
  @Test
  void aTimestampThatIsAnOrdinaryColumnOfTheTableIsRefused() {
    TableDescription live = live("time", "TIMESTAMP", "ts", "TIMESTAMP");
    Errors.of(
        ErrorCode.TABLE_MISMATCH,
        () -> plan("a int, TIME timestamp", live, "timestamp", "time"),
        "'TIME'",
        "ordinary column",
        "designated timestamp 'ts'");
    assertEquals(
        "a INT, at TIMESTAMP (designated)",
        plan("a int, at timestamp", live, "timestamp", "at").describe());
    assertEquals(
        "time TIMESTAMP, ts TIMESTAMP (designated)",
        plan("time timestamp, ts timestamp", live, "timestamp", "TS").describe());
  }

  @Test
  void columnsThatOptionsNameMustBeThere() {
    refused(
        ErrorCode.CONFIG_INVALID_VALUE,
        "a int, time timestamp",
        set("timestamp", "tiem"),
        "timestamp",
        "'tiem'",
        "'time'",
        "a, time");
    refused(ErrorCode.CONFIG_INVALID_VALUE, "a int", set("symbols", "b"), "symbols", "'b'");
    refused(ErrorCode.CONFIG_INVALID_VALUE, "a int", set("column_types", "b UUID"), "column_types");
    refused(
        ErrorCode.CONFIG_INVALID_VALUE, "a int", set("decimals_double", "b"), "decimals_double");
    refused(ErrorCode.CONFIG_INVALID_VALUE, "a int", set("table_column", "b"), "table_column");
    assertEquals(1, plan("A int, TS timestamp", null, "timestamp", "ts").designated().ordinal());
  }

  @Test
  void unsupportedTypesAreRefused() {
    refused(
        ErrorCode.TYPE_UNSUPPORTED, "a struct<x:int>", set(), "'a'", "STRUCT", "unsupported=json");
    refused(ErrorCode.TYPE_UNSUPPORTED, "a map<string,int>", set(), "'a'", "MAP");
    refused(ErrorCode.TYPE_UNSUPPORTED, "a array<string>", set(), "unsupported=json");
    refused(ErrorCode.TYPE_UNSUPPORTED, "a interval year", set(), "'a'", "INTERVAL");
    refused(ErrorCode.TYPE_UNSUPPORTED, "a int", set("symbols", "a"), "'a'", "string");
    refused(
        ErrorCode.TYPE_UNSUPPORTED, "a int", set("column_types", "a UUID"), "'a'", "UUID", "INT");
    refused(ErrorCode.CONFIG_INVALID_VALUE, "a int", set("timestamp_units", "a days"), "'days'");
    refused(
        ErrorCode.CONFIG_INVALID_VALUE,
        "a int",
        set("timestamp_units", "b s"),
        "timestamp_units",
        "'b'");
    refused(ErrorCode.TYPE_UNSUPPORTED, "a float", set("timestamp", "a"), "'a'", "timestamp");
    refused(ErrorCode.TYPE_UNSUPPORTED, "a int, b int", set("table_column", "b"), "'b'");
    refused(
        ErrorCode.TYPE_UNSUPPORTED,
        "a array<array<double>>",
        set("column_types", "a DOUBLE[]"),
        "dimensions");
    refused(
        ErrorCode.CONFIG_CONFLICT,
        "a string, t timestamp",
        set("timestamp", "t", "symbols", "t"),
        "symbols");
    refused(
        ErrorCode.CONFIG_CONFLICT,
        "a string",
        set("symbols", "a", "column_types", "a VARCHAR"),
        "symbols");
  }

  @Test
  void unsupportedTypesByOption() {
    String schema = "a struct<x:int>, b map<string,int>, c array<string>, i int";
    assertEquals("i INT", plan(schema, null, "unsupported", "skip").describe());
    assertEquals(
        "a VARCHAR, b VARCHAR, c VARCHAR, i INT",
        plan(schema, null, "unsupported", "json").describe());
    refused(
        ErrorCode.TYPE_UNSUPPORTED,
        "a struct<x:array<map<string,struct<y:interval>>>>",
        set("unsupported", "json"),
        "'a'",
        "INTERVAL",
        "no JSON form");
    assertEquals("i INT", plan("v void, i int", null).describe());
    refused(ErrorCode.TABLE_MISMATCH, "v void", set(), "no column");
  }

  @Test
  void columnTypesAreRead() {
    assertEquals(
        "dev UUID, ip IPv4, h LONG256, g GEOHASH(30b), g2 GEOHASH(7b), d DECIMAL(20,4),"
            + " l DOUBLE[], s VARCHAR",
        plan(
                "dev string, ip string, h string, g string, g2 string, d decimal(10,2),"
                    + " l array<int>, s string",
                null,
                "column_types",
                "dev uuid, ip IPV4, h LONG256, g GEOHASH(6c), g2 geohash(7b), d DECIMAL(20, 4),"
                    + " l DOUBLE[], s STRING")
            .describe());
    for (String bad :
        List.of(
            "a",
            "a NUMBER",
            "a GEOHASH",
            "a GEOHASH(13c)",
            "a DECIMAL(5)",
            "a INT[]",
            "a LONG[][]")) {
      refused(ErrorCode.CONFIG_INVALID_VALUE, "a string", set("column_types", bad), "column_types");
    }
    refused(ErrorCode.CONFIG_CONFLICT, "a string", set("column_types", "a UUID, a IPV4"), "twice");
    // A server reads the bits of longs as doubles.
    refused(
        ErrorCode.CONFIG_INVALID_VALUE,
        "a array<array<bigint>>",
        set("column_types", "a LONG[][]"),
        "LONG[][]",
        "use DOUBLE[][]");
  }

  @Test
  void oneErrorHasAllBadNamesAndTheOptionsThatAreNeeded() {
    refused(
        ErrorCode.NAME_INVALID,
        "`event-time` timestamp, `km/h` int, `a\nb` int",
        set("timestamp", "event-time"),
        "'event-time'",
        "'-'",
        "'km/h'",
        "'/'",
        "'km_h'",
        "U+000A",
        "column_names=clean");
    refused(
        ErrorCode.NAME_INVALID,
        "window struct<start:timestamp,end:timestamp>, `avg(v)` double",
        set(),
        "column_names=clean",
        "unsupported=flatten",
        "timestamp=window.start",
        "update_keys");
  }

  @Test
  void namesThatReachNoServerMayBeBad() {
    plan(
        "`a-b` map<int,int>, `c-d` string, v int",
        null,
        "unsupported",
        "skip",
        "table_column",
        "c-d");
    String[] creating = set("timestamp", "event-time", "create_table", "on");
    plan("`event-time` timestamp", live("ts", "TIMESTAMP"), creating);
    refused(ErrorCode.NAME_INVALID, "`event-time` timestamp", creating, "'event-time'");
  }

  @Test
  void optionsTakeEitherName() {
    assertEquals(
        "event_time TIMESTAMP (designated), a_b SYMBOL, a_b_c UUID, s_x_y SYMBOL, s_t_n DOUBLE,"
            + " round_v_2 FLOAT",
        plan(
                "`event-time` timestamp, `a-b` string, `a-b c` string,"
                    + " s struct<`x/y`:string,t:struct<n:decimal(9,2)>>, `round(v, 2)` double",
                null,
                "column_names",
                "clean",
                "unsupported",
                "flatten",
                "timestamp",
                "Event-Time",
                "symbols",
                "a_b, s.x/y",
                "decimals_double",
                "s.t.n",
                "column_types",
                "`a-b c` UUID, round(v, 2) FLOAT")
            .describe());
  }

  @Test
  void collisionsAreRefused() {
    refused(
        ErrorCode.NAME_INVALID,
        "`a-b` int, `A.b` int",
        set("column_names", "clean"),
        "'a-b'",
        "'A.b'");
    refused(
        ErrorCode.NAME_INVALID,
        "a struct<b:int>, a_b int",
        set("unsupported", "flatten"),
        "'a.b'",
        "'a_b'");
    refused(
        ErrorCode.NAME_INVALID,
        "a struct<b_c:timestamp>, a_b struct<c:timestamp>",
        set("unsupported", "skip", "timestamp", "a_b.c"),
        "'a.b_c'",
        "'a_b.c'");
  }

  @Test
  void theRestOfTheTimestampsStructFollowsUnsupported() {
    String time = "w_start TIMESTAMP (designated)";
    Map.of("error", time + ", w_end TIMESTAMP", "skip", time, "json", "w VARCHAR, " + time)
        .forEach((unsupported, columns) ->
            assertEquals(
                columns,
                plan(
                        "w struct<start:timestamp,end:timestamp>",
                        null,
                        "timestamp",
                        "w.start",
                        "unsupported",
                        unsupported)
                    .describe()));
  }

  @Test
  void namesAndLimits() {
    refused(ErrorCode.NAME_INVALID, "`" + "é".repeat(64) + "` int", set(), "127");
    plan("`" + "x".repeat(127) + "` int", null);
    refused(ErrorCode.NAME_INVALID, "`a.b` int", set(), "a.b");
    refused(ErrorCode.NAME_INVALID, "a int", set("table", "x".repeat(128)), "127");
    refused(ErrorCode.NAME_INVALID, "a int, A int", set(), "'a'", "'A'");
    // As QuestDB folds names, character by character: text folds the second to two characters.
    refused(ErrorCode.NAME_INVALID, "id int, `\u0130D` int", set(), "'id'", "'\u0130D'");
    StringBuilder wide = new StringBuilder("c0 int");
    for (int i = 1; i <= 2048; i++) {
      wide.append(", c").append(i).append(" int");
    }
    refused(ErrorCode.LIMIT_EXCEEDED, wide.toString(), set(), "2049", "2048");
  }
}
