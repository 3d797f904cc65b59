package org.questdbsf.spark.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.spark.SparkConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TaskSlotsTest {
  @ParameterizedTest
  @CsvSource({
    "local[4], false, 0, 6",
    "yarn, false, 0, 251",
    "yarn, false, 60, 301",
    "yarn, true, 2, 501"
  })
  void connectionsFollowTheLargestKnownCluster(
      String master, String dynamic, int running, long expected) {
    SparkConf conf =
        new SparkConf(false)
            .setMaster(master)
            .set("spark.executor.instances", "50")
            .set("spark.dynamicAllocation.maxExecutors", "100")
            .set("spark.dynamicAllocation.enabled", dynamic);
    assertEquals(expected, TaskSlots.connections(conf, running, 4));
  }
}
