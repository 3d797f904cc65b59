package org.questdbsf.spark.report;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how metrics are combined across executors, pools and queries. */
class MetricSumTest {
  @ParameterizedTest
  @CsvSource({
    "FRAMES_SENT, 6",
    "UNACKED_BYTES, 6",
    "OLDEST_UNACKED_MILLIS, 3",
    "SUSPENDED_TABLES, 3",
    "FAILED_SLOTS, 5", // 2 and 3 are of one place
    "STRANDED_SLOTS, 5",
  })
  void aggregatesBySumMaximumOrHost(SfMetric metric, long together) {
    MetricSum sum = new MetricSum(metric).add("/a", 2).add("/a", 3);
    long other = metric.isPerHost() ? 2 : 1;
    assertEquals(together, sum.add("/b", other).value());
  }
}
