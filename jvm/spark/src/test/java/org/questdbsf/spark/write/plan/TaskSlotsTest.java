package org.questdbsf.spark.write.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.spark.SparkConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TaskSlotsTest {
  @ParameterizedTest
  @CsvSource({
    "local[4], false, 0, 9, 1",
    "yarn, false, 0, 9, 50",
    "yarn, false, 60, 9, 60",
    "yarn, true, 2, 9, 9",
    "yarn, true, 20, 9, 20",
    "yarn, true, 2, 900, 100"
  })
  void executorsAreThoseThatRunOrWillCome(
      String master, String dynamic, int running, int usable, int expected) {
    SparkConf conf =
        new SparkConf(false)
            .setMaster(master)
            .set("spark.executor.instances", "50")
            .set("spark.dynamicAllocation.maxExecutors", "100")
            .set("spark.dynamicAllocation.enabled", dynamic);
    assertEquals(expected, TaskSlots.executors(conf, running, usable));
  }
}
