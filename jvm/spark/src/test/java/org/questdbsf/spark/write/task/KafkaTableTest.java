package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.rowid.NullKafkaKeys;
import org.questdbsf.spark.write.start.StartCheck;

/** Tests the errors and warnings of writes to a table that is filled from Kafka. */
class KafkaTableTest extends WithTestServer {
  private static final String KEYED = "ts TIMESTAMP, topic STRING, Partition INT, offset LONG";
  private static final StructType MESSAGES = StructType.fromDDL(KEYED + ", value STRING");

  @BeforeEach
  void createTable() {
    server.sql(
        """
        CREATE TABLE %s (ts TIMESTAMP, topic SYMBOL, "partition" INT, "offset" LONG) TIMESTAMP(ts)
        PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, topic, "partition", "offset")
        """
            .formatted(table));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ts TIMESTAMP              |                                                                | TABLE_MISMATCH
          ts TIMESTAMP, offset LONG |                                                                | TABLE_MISMATCH
          ts TIMESTAMP              | create_table=on;dedup_keys=topic,partition,offset               | CONFIG_INVALID_VALUE
          ts TIMESTAMP              | create_table=on;dedup_keys=topic,partition,offset;symbols=topic | CONFIG_INVALID_VALUE
          """)
  void missingKeysGetTheRecipeOnce(String columns, String more, ErrorCode code) {
    StructType schema = StructType.fromDDL(columns);
    SfException e =
        assertThrows(SfException.class, () -> OneTask.creatingTable(schema, options(more)));
    assertEquals(code, e.code());
    long recipes =
        Pattern.compile(KafkaKeys.RECIPE, Pattern.LITERAL).matcher(e.detail()).results().count();
    assertEquals(1, recipes, e.detail());
  }

  @Test
  void rowsWithAnyNullKeyAreFound() throws Exception {
    StructType schema = StructType.fromDDL(KEYED + ", v LONG");
    assertTrue(NullKafkaKeys.areKeys(OneTask.creatingTable(schema, options(null)).settings()));
    AtomicInteger nulls = new AtomicInteger();
    var counting = NullKafkaKeys.checking(schema, nulls::incrementAndGet);
    UTF8String topic = UTF8String.fromString("rides");
    for (InternalRow row :
        List.of(
            row(0L, topic, 0, 0L, null),
            row(0L, null, 0, 0L, 1L),
            row(0L, topic, null, 0L, 1L),
            row(0L, null, null, null, 1L))) {
      assertSame(row, counting.apply(row));
    }
    assertEquals(3, nulls.get());
  }

  @ParameterizedTest
  @CsvSource({
    "true,  json_schema=open BOOLEAN,                    true",
    "false, json_schema=open BOOLEAN,                    false",
    "true,  json_schema=open BOOLEAN NOT NULL,           true",
    "true,  json_schema=open BOOLEAN;nulls_boolean=zero, false",
    "true,  json_schema=open STRING,                     false",
  })
  void aNewFlagIsRejectedIfOlderRowsExist(boolean hasRows, String more, boolean isRejected)
      throws Exception {
    if (hasRows) {
      server.sql("INSERT INTO %s VALUES (0, 'rides', 0, 0)".formatted(table));
    }
    SfOptions options = SfOptions.of(options("json_column=value;" + more));
    StartCheck check = new StartCheck(options, MESSAGES, false, table);
    if (isRejected) {
      Errors.of(ErrorCode.TABLE_MISMATCH, () -> check.run(1, null), "declare the field as STRING");
    } else {
      check.run(1, /* stream= */ null);
      assertEquals(List.of(), check.warnings());
    }
  }

  @Test
  void aMessageWithoutItsFlagGetsNoAdviceOnProtobuf() throws Exception {
    OneTask task =
        OneTask.creatingTable(
            MESSAGES, options("json_column=value;json_schema=a INT, open BOOLEAN"));
    InternalRow message =
        row(0L, UTF8String.fromString("rides"), 0, 0L, UTF8String.fromString("{\"a\": 1}"));
    String error = assertThrows(Exception.class, () -> task.write(List.of(message))).getMessage();
    assertTrue(error.contains("nulls_boolean=zero"), error);
    assertFalse(error.contains("protobuf"), error);
  }

  @ParameterizedTest
  @CsvSource({"'1, 2', , ", "'1, 1', , ", "'1, 2', ROWS_MERGED, 2"})
  void theRowsOfOneMessageNeedAnotherKey(String values, String allow, Long stored)
      throws Exception {
    String split = "json_column=value;json_schema=a INT;json_rows=$;json_fields=a @";
    OneTask task =
        OneTask.creatingTable(MESSAGES, options(split + (allow == null ? "" : ";allow=" + allow)));
    UTF8String text = UTF8String.fromString("[" + values + "]");
    List<InternalRow> message = List.of(row(0L, UTF8String.fromString("rides"), 0, 0L, text));
    if (stored == null) {
      SfException e = assertThrows(SfException.class, () -> task.write(message));
      assertEquals(ErrorCode.ROWS_MERGED, e.code());
      assertEquals(0L, server.query("SELECT count() FROM " + table).get(0)[0]);
    } else {
      assertEquals(List.of(), task.write(message));
      server.awaitApplied(table);
      assertEquals(stored, server.query("SELECT a::LONG FROM " + table).get(0)[0]);
    }
  }

  private static InternalRow row(Object... values) {
    return new GenericInternalRow(values);
  }

  private Map<String, String> options(String more) {
    Map<String, String> all =
        new HashMap<>(
            Map.of("addr", "127.0.0.1:" + server.port(), "table", table, "timestamp", "ts"));
    for (String pair : more == null ? new String[0] : more.split(";", -1)) {
      String[] parts = pair.split("=", 2);
      all.put(parts[0], parts[1]);
    }
    return all;
  }
}
