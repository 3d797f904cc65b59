package org.questdbsf.spark.write.encode;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.Platform;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SchemaCheck;

/** Runs of UnsafeRows give exactly the bytes and the errors of generic rows, taken one by one. */
class RunsTest {
  private static final int ROWS = 1500;
  private static final int OFF_HEAP_BYTES = 1 << 16;
  private static final long OFF_HEAP = Platform.allocateMemory(OFF_HEAP_BYTES);
  private static final long TTL_FLOOR = 1000;

  private static final Object[] LONGS = {
    Long.MIN_VALUE, Long.MIN_VALUE + 1, Long.MAX_VALUE, (long) Integer.MIN_VALUE, 1L << 31, 128L
  };
  private static final Object[] INTS = {Integer.MIN_VALUE, Integer.MAX_VALUE, -32_769, 106_752, -1};
  private static final Object[] TIMES = {
    Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE / 1000, Long.MAX_VALUE / 1000 + 1, -1L, 999L
  };
  private static final Object[] DOUBLES = {
    Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY, Double.NaN, -0.0, 0.1
  };
  private static final Object[] FLOATS = {
    Float.POSITIVE_INFINITY, Float.NEGATIVE_INFINITY, Float.NaN, -0f
  };

  /** The halves of a character: invalid, although valid if two cells are read as one text. */
  private static final Object[] TEXTS = {
    UTF8String.fromBytes(new byte[] {'a', (byte) 0xC3}),
    UTF8String.fromBytes(new byte[] {(byte) 0xA9}),
    UTF8String.fromString("größer als sechzehn Bytes"),
    UTF8String.fromString("\0"),
    UTF8String.fromString("x".repeat(300))
  };

  /** A pair of types, with the common values and the rare ones. */
  private record Kind(String source, String target, Function<Random, Object> usual, Object[] odd) {}

  private static final List<Kind> PACKED =
      List.of(
          new Kind("boolean", null, Random::nextBoolean, new Object[] {null}),
          new Kind("tinyint", "BYTE", r -> (byte) r.nextInt(), new Object[] {null}),
          new Kind("smallint", null, r -> (short) r.nextInt(), new Object[] {Short.MIN_VALUE}),
          new Kind("int", null, Random::nextInt, INTS),
          new Kind("int", "LONG", Random::nextInt, INTS),
          new Kind("int", "SHORT", r -> r.nextInt(200) - 100, INTS),
          new Kind("bigint", null, Random::nextLong, LONGS),
          new Kind("bigint", "INT", r -> (long) r.nextInt(), LONGS),
          new Kind("float", null, r -> r.nextFloat() - 0.5f, FLOATS),
          new Kind("double", null, Random::nextGaussian, DOUBLES),
          new Kind("string", null, RunsTest::text, TEXTS),
          new Kind("string", "SYMBOL", RunsTest::text, TEXTS),
          new Kind("string", "SYMBOL", r -> UTF8String.fromString("s" + r.nextInt(9)), TEXTS),
          new Kind("binary", null, r -> text(r).getBytes(), new Object[] {new byte[] {-1}}),
          decimal(9, 2, null),
          decimal(18, 0, "DECIMAL(40,0)"),
          decimal(18, 3, "DECIMAL(7,3)"),
          decimal(19, 0, null),
          decimal(38, 18, null),
          decimal(38, 2, "DECIMAL(18,2)"),
          decimal(38, 2, "DECIMAL(20,2)"),
          decimal(38, 38, "DECIMAL(76,38)"),
          new Kind(
              "array<double>",
              null,
              r -> doubles(r, r.nextInt(70)),
              new Object[] {
                array(),
                array(1.0, Double.NEGATIVE_INFINITY),
                array(Double.POSITIVE_INFINITY),
                array(Double.NaN, -0.0, null),
                doubles(new Random(1), 200)
              }),
          new Kind(
              "array<array<double>>",
              null,
              r -> array(doubles(r, 3), doubles(r, 3)),
              new Object[] {
                array(),
                array(array(), array()),
                array(array(1.0), array()),
                array(array(1.0, 2.0), null),
                array(array(1.0), array(Double.POSITIVE_INFINITY))
              }),
          new Kind("date", "DATE", r -> r.nextInt(40_000), INTS));

  private static final List<Kind> PACKED_TIMES =
      List.of(
          new Kind("timestamp", null, RunsTest::time, TIMES),
          new Kind("timestamp", "TIMESTAMP_NS", RunsTest::time, TIMES),
          new Kind("timestamp_ntz", null, RunsTest::time, TIMES),
          new Kind("date", "TIMESTAMP_NS", r -> 1 + r.nextInt(40_000), INTS));

  private static final Kind NUMBER_AS_TIME = new Kind("bigint", "TIMESTAMP", RunsTest::time, TIMES);

  private static final List<Kind> OTHERS =
      List.of(
          NUMBER_AS_TIME,
          new Kind("double", "FLOAT", r -> (double) r.nextFloat(), DOUBLES),
          new Kind("timestamp", "DATE", r -> 1000L * r.nextInt(), TIMES),
          new Kind("int", "SYMBOL", r -> r.nextInt(500), INTS),
          decimal(9, 2, "DECIMAL(12,3)"),
          new Kind("array<float>", null, r -> array(r.nextFloat(), null), new Object[] {array()}));

  /** The rare values lie on both sides of each power of ten, and of each length in bytes. */
  private static Kind decimal(int precision, int scale, String target) {
    Function<BigInteger, Object> value =
        unscaled -> Decimal.apply(new BigDecimal(unscaled, scale), precision, scale);
    Object[] odd =
        IntStream.range(0, 39)
            .boxed()
            .flatMap(n -> Stream.of(BigInteger.TEN.pow(n), BigInteger.TWO.pow(8 * n + 7)))
            .flatMap(edge -> Stream.of(edge, edge.subtract(BigInteger.ONE)))
            .filter(number -> number.compareTo(BigInteger.TEN.pow(precision)) < 0)
            .flatMap(number -> Stream.of(number, number.negate()))
            .map(value)
            .toArray();
    int bits = target == null ? 3 * precision : 20;
    return new Kind(
        "decimal(%s,%s)".formatted(precision, scale),
        target,
        r ->
            value.apply(
                new BigInteger(r.nextInt(bits), r).subtract(new BigInteger(r.nextInt(bits), r))),
        odd);
  }

  private static Object array(Object... elements) {
    return new GenericArrayData(elements);
  }

  private static Object doubles(Random random, int length) {
    return array(random.doubles(length).mapToObj(value -> value < 0.1 ? null : value).toArray());
  }

  private static UTF8String text(Random random) {
    return UTF8String.fromString(
        "abcdefghijklmnopqrs".substring(random.nextInt(20))
            + "xy\0".substring(random.nextInt(4))
            + (random.nextBoolean() ? "" : random.nextInt(30)));
  }

  private static long time(Random random) {
    return 1_700_000_000_000_000L + random.nextInt();
  }

  @AfterAll
  static void free() {
    Platform.freeMemory(OFF_HEAP);
  }

  /** One way of encoding, and what came of it. */
  private static final class Side {
    final SymbolDictionary dictionary = new SymbolDictionary();
    final TableBlock block = new TableBlock("t", dictionary, 127);
    final List<String> errors = new ArrayList<>();
    final RowEncoder.Binding binding;

    Side(RowPlan plan, SfOptions options) {
      DesignatedRange range =
          plan.designated() == null
              ? null
              : new DesignatedRange(
                  plan.designated().target().type(),
                  new RetentionFloor(),
                  new LaneSettings.Times(TTL_FLOOR, ReadOnlyPartitions.NONE));
      binding = new RowEncoder(plan, options).bind(block, range);
    }

    void add(InternalRow row) {
      try {
        binding.encoder().fill(row, binding);
        block.endRow();
      } catch (RowFault fault) {
        errors.add(block.rows() + " " + fault.code() + " " + fault.getMessage());
      }
    }

    int addRun(RowRun run, long maxRowBytes) {
      return binding.encoder().fillRun(run, binding, maxRowBytes);
    }

    /** Returns how many of the rows went as a run. */
    int addAll(RowRun run) {
      int taken = addRun(run, Long.MAX_VALUE);
      for (int i = taken; i < run.size(); i++) {
        add(run.get(i));
      }
      return taken;
    }

    byte[] message(int from) {
      MessageEncoder out = new MessageEncoder();
      int symbols = block.symbolLimit(from, block.rows());
      out.encode(block, from, block.rows(), dictionary, 0, symbols);
      long overhead = MessageEncoder.overheadBytes(dictionary, 0, symbols);
      assertEquals(out.length(), overhead + block.encodedBytes(from, block.rows()));
      return Arrays.copyOf(out.array(), out.length());
    }
  }

  /** A random schema, options and rows. */
  private static final class Table {
    final Random random;
    final List<Kind> kinds = new ArrayList<>();
    final double[] nulls;
    final double odd;
    final StructType schema;
    final SfOptions options;
    final RowPlan plan;

    Table(int seed) {
      random = new Random(seed * 7919L);
      List<Kind> choice = new ArrayList<>(PACKED);
      choice.addAll(PACKED_TIMES);
      if (seed % 3 == 0) {
        choice.addAll(OTHERS);
      }
      kinds.add(seed % 9 == 0 ? NUMBER_AS_TIME : PACKED_TIMES.get(seed / 2 % PACKED_TIMES.size()));
      for (int i = seed % 8 == 1 ? 140 : 3 + random.nextInt(20); i > 0; i--) {
        kinds.add(choice.get(random.nextInt(choice.size())));
      }
      nulls = new double[kinds.size()];
      List<String> fields = new ArrayList<>();
      List<String> types = new ArrayList<>();
      for (int i = 0; i < nulls.length; i++) {
        Kind kind = kinds.get(i);
        fields.add("c" + i + " " + kind.source);
        if (kind.target != null) {
          types.add("c" + i + " " + kind.target);
        }
        boolean nullable = !(kind.source + kind.target).matches("boolean.*|.*BYTE|.*SHORT|small.*");
        nulls[i] = i > 0 && nullable ? new double[] {0, 0.02, 0.5, 1}[random.nextInt(4)] : 0;
      }
      odd = 0.03 / kinds.size();
      schema = StructType.fromDDL(String.join(", ", fields));
      Map<String, String> map = new HashMap<>(Map.of("addr", "h:1", "table", "t"));
      if (!types.isEmpty()) {
        map.put("column_types", String.join(", ", types));
      }
      if (seed % 5 > 0) {
        map.put("timestamp", "c0");
      }
      if (random.nextBoolean()) {
        map.putAll(Map.of("sentinel_values", "null", "nulls_boolean", "zero"));
      }
      map.put("ntz_zone", random.nextInt(4) == 0 ? "+02:00" : "UTC");
      options = SfOptions.of(map);
      RowPlan guessed = SchemaCheck.plan(options, schema, null);
      plan = random.nextInt(3) == 0 ? guessed : guessed.fittedTo(null);
    }

    InternalRow row() {
      Object[] values = new Object[kinds.size()];
      for (int i = 0; i < values.length; i++) {
        Kind kind = kinds.get(i);
        if (random.nextDouble() < odd) {
          int pick = random.nextInt(kind.odd.length + 1);
          values[i] = pick == kind.odd.length ? null : kind.odd[pick];
        } else if (random.nextDouble() >= nulls[i]) {
          values[i] = kind.usual.apply(random);
        }
      }
      return new GenericInternalRow(values);
    }

    /** Moves some rows off the heap, and leaves rubbish in the words of some null cells. */
    UnsafeRow disguised(UnsafeRow row) {
      for (int i = 0; i < row.numFields(); i++) {
        if (row.isNullAt(i) && random.nextInt(4) == 0) {
          long cell = UnsafeRow.calculateBitSetWidthInBytes(row.numFields()) + 8L * i;
          long rubbish = random.nextBoolean() ? Long.MIN_VALUE : random.nextLong();
          Platform.putLong(row.getBaseObject(), row.getBaseOffset() + cell, rubbish);
        }
      }
      if (random.nextBoolean()) {
        return row;
      }
      row.writeToMemory(null, OFF_HEAP);
      UnsafeRow moved = new UnsafeRow(row.numFields());
      moved.pointTo(null, OFF_HEAP, row.getSizeInBytes());
      return moved;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 12})
  void runsEqualSingleRows(int firstSeed) {
    long inRuns = 0;
    int errors = 0;
    for (int seed = firstSeed; seed < firstSeed + 12; seed++) {
      Table table = new Table(seed);
      UnsafeProjection unsafe = UnsafeProjection.create(table.schema);
      Side single = new Side(table.plan, table.options);
      Side runs = new Side(table.plan, table.options);
      for (int i = seed % 12 == 2 ? 16_300 : 0; i > 0; i--) { // large, and with ids of three bytes
        single.dictionary.idOf("old" + i);
        runs.dictionary.idOf("old" + i);
      }
      RowRun run = new RowRun(table.schema.size());
      for (int rows = 0; rows < ROWS; rows += run.size()) {
        run.restart(2 + table.random.nextInt(table.random.nextInt(4) == 0 ? 300 : 30));
        while (!run.isFull()) {
          InternalRow row = table.row();
          single.add(row);
          assertTrue(run.add(table.disguised(unsafe.apply(row))));
        }
        inRuns += runs.addAll(run);
        String where = "seed " + seed + ", row " + rows;
        assertEquals(single.errors, runs.errors, where);
        assertEquals(single.dictionary.size(), runs.dictionary.size(), where);
        assertArrayEquals(single.message(0), runs.message(0), where);
        if (table.random.nextInt(8) == 0) {
          int from = table.random.nextInt(single.block.rows() + 1);
          assertArrayEquals(single.message(from), runs.message(from), where);
          single.block.clear();
          runs.block.clear();
        }
      }
      errors += runs.errors.size();
    }
    assertTrue(inRuns > 12 * ROWS / 4, inRuns + " rows went in runs");
    assertTrue(errors > 12, errors + " errors");
  }

  /** Random rows seldom have a given value in a given kind of column as their only fault. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachRareValueByItself(boolean tableKnown) {
    for (Kind kind : PACKED) {
      assertRareValues(kind, tableKnown, new HashMap<>());
    }
    for (Kind kind : PACKED_TIMES) {
      assertRareValues(kind, tableKnown, new HashMap<>());
      assertRareValues(kind, tableKnown, new HashMap<>(Map.of("timestamp", "c")));
    }
  }

  private static void assertRareValues(Kind kind, boolean tableKnown, Map<String, String> map) {
    map.putAll(Map.of("addr", "h:1", "table", "t"));
    if (kind.target != null) {
      map.put("column_types", "c " + kind.target);
    }
    SfOptions options = SfOptions.of(map);
    StructType schema = StructType.fromDDL("c " + kind.source + ", n int");
    RowPlan guessed = SchemaCheck.plan(options, schema, null);
    RowPlan plan = tableKnown ? guessed.fittedTo(null) : guessed;
    UnsafeProjection unsafe = UnsafeProjection.create(schema);
    Object usual = kind.usual.apply(new Random(1));
    for (Object rare : Arrays.copyOf(kind.odd, kind.odd.length + 1)) {
      Side single = new Side(plan, options);
      Side runs = new Side(plan, options);
      RowRun run = new RowRun(2);
      run.restart(3);
      for (Object value : new Object[] {usual, rare, usual}) {
        single.add(new GenericInternalRow(new Object[] {value, 1}));
        Object word = value == null ? usual : value; // only the bit says that a cell is null
        UnsafeRow row = unsafe.apply(new GenericInternalRow(new Object[] {word, 1}));
        Platform.putLong(row.getBaseObject(), row.getBaseOffset(), value == null ? 1 : 0);
        run.add(row);
      }
      String where = kind.source + " " + map + " " + rare;
      assertNotNull(
          FieldWriters.packed(
              plan.designated() == null ? plan.columns().get(0) : plan.designated(),
              plan.designated() == null ? runs.binding.columns()[0] : runs.binding.designated(),
              options),
          where);
      assertTrue(runs.addAll(run) > 0, where);
      assertEquals(single.errors, runs.errors, where);
      assertArrayEquals(single.message(0), runs.message(0), where);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"string", "struct<text: string>"})
  void aRunLeavesOutARowThatMayBeTooLarge(String type) {
    SfOptions options = SfOptions.of(Map.of("addr", "h:1", "table", "t", "unsupported", "json"));
    StructType schema = StructType.fromDDL("v " + type);
    Side side = new Side(SchemaCheck.plan(options, schema, null), options);
    // As JSON, each of these characters takes six bytes.
    Object text = UTF8String.fromString("\1".repeat(type.equals("string") ? 1200 : 200));
    Object value = type.equals("string") ? text : new GenericInternalRow(new Object[] {text});
    RowRun run = new RowRun(1);
    run.restart(2);
    run.add(UnsafeProjection.create(schema).apply(new GenericInternalRow(new Object[] {value})));
    assertEquals(0, side.addRun(run, 1200));
    assertEquals(1, side.addRun(run, 2000));
    assertEquals(1, side.block.rows());
  }
}
