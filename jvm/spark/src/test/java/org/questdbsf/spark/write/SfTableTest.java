package org.questdbsf.spark.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.ColumnOrigin;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.plan.Planned;

/** A table serves several runs, as it does when a catalog holds it. */
@ExtendWith(TestSpark.class)
class SfTableTest {
  private final String name = TestSpark.uniqueTable();
  private final SfTable table =
      new SfTable(
          TestSpark.SESSION,
          Planned.SCHEMA,
          SfOptions.of(
              Map.of(
                  "addr",
                  "127.0.0.1:" + TestSpark.SERVER.port(),
                  "table",
                  name,
                  "timestamp",
                  "ts",
                  "create_table",
                  "on")),
          Features.ALL);

  private Write write(String queryId) {
    LogicalWriteInfo info =
        new LogicalWriteInfo() {
          @Override
          public CaseInsensitiveStringMap options() {
            return CaseInsensitiveStringMap.empty();
          }

          @Override
          public String queryId() {
            return queryId;
          }

          @Override
          public StructType schema() {
            return Planned.SCHEMA;
          }
        };
    StreamPlan append = new StreamPlan(Answer.NO, Answer.YES, Answer.NO, Optional.empty());
    return table
        .newWriteBuilder(
            info,
            new WritePlan(
                Answer.YES,
                Optional.of(List.of()),
                Optional::empty,
                append,
                Set.of(),
                Optional::empty,
                column -> ColumnOrigin.UNTRACED,
                written -> Set.of()))
        .build();
  }

  @Test
  void aSecondBatchWriteHasItsOwnIdAndCounters() throws Exception {
    for (int rows = 1; rows <= 2; rows++) {
      String id = UUID.randomUUID().toString();
      BatchWrite batch = write(id).toBatch();
      DataWriter<InternalRow> task = batch.createBatchWriterFactory(() -> 1).createWriter(0, 0);
      for (long n = 0; n < rows; n++) {
        task.write(new GenericInternalRow(new Object[] {UTF8String.fromString("a"), n}));
      }
      batch.commit(new WriterCommitMessage[] {task.commit()});
      String counters = QueryRegistry.counters(id);
      assertNotNull(counters, "write " + rows + " is known by its own id");
      JsonNode total = new ObjectMapper().readTree(counters).path("total");
      assertEquals(rows, total.path("rows_written").asLong());
      assertEquals(1, total.path("frames_acked").asLong());
    }
  }

  private WriteRun microBatch(String queryId) {
    SparkContext context = TestSpark.SESSION.sparkContext();
    context.setLocalProperty("sql.streaming.queryId", queryId); // as on a stream's thread
    try {
      WriteRun run = ((SfStreamingWrite) write(queryId).toStreaming()).run();
      // No query will end this run, so it would keep the driver's shared connection open.
      run.gate().close();
      return run;
    } finally {
      context.setLocalProperty("sql.streaming.queryId", null);
    }
  }

  @Test
  void microBatchesShareARunAndAnotherStreamHasItsOwn() {
    assertEquals("0", table.metrics().get("rows_written"), "before the first micro-batch");
    String first = UUID.randomUUID().toString();
    String second = UUID.randomUUID().toString();
    WriteRun run = microBatch(first);
    assertEquals(second, microBatch(second).queryId());
    assertSame(run, microBatch(first));
  }
}
