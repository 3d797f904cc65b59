package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(TestSpark.class)
class CurrentSchemaTest {
  @Test
  void foreachBatchKeepsTheSchemaOfItsStartWithoutTheExtension() throws Exception {
    SparkSession spark = TestSpark.SESSION.newSession();
    spark.conf().set("spark.questdb.disabledHooks", "extension");
    spark.conf().set("spark.sql.catalog.q", QuestDbCatalog.class.getName());
    spark.conf().set("spark.sql.catalog.q.addr", "127.0.0.1:" + TestSpark.SERVER.port());
    spark.sql("CREATE SCHEMA q.kept");
    spark.sql("USE q.kept");
    List<String> seen = new CopyOnWriteArrayList<>();
    VoidFunction2<Dataset<Row>, Long> look =
        (batch, number) ->
            seen.add(
                batch.sparkSession().catalog().currentCatalog()
                    + "."
                    + batch.sparkSession().catalog().currentDatabase());
    StreamingQuery query =
        spark
            .readStream()
            .format("rate-micro-batch")
            .option("rowsPerBatch", 1)
            .load()
            .writeStream()
            .foreachBatch(look)
            .trigger(Trigger.AvailableNow())
            .start();
    spark.sql("USE spark_catalog");
    query.awaitTermination();
    assertEquals(List.of("q.kept"), seen);
  }
}
