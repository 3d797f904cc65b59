package org.questdbsf.spark.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.spark.SparkConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rules that depend on Spark's configuration. */
class SparkRulesTest {
  @ParameterizedTest
  @CsvSource({"Update,true,true", "Update,false,false", "Append,true,false", ",true,false"})
  void onlyUpdateModeBesideSpeculationGetsAWarning(String mode, String speculation, boolean warns) {
    SparkConf conf = new SparkConf(false).set("spark.speculation", speculation);
    SparkRules.Running running = new SparkRules.Running(mode, null);
    assertEquals(warns, SparkRules.speculationWarning(running, conf).isPresent());
  }
}
