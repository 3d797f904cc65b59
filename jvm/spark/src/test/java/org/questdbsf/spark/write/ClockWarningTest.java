package org.questdbsf.spark.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.convert.ClockChange;
import org.questdbsf.spark.driver.WriteRun;
import org.questdbsf.spark.plan.LaneSettings;

class ClockWarningTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachBatchWriteWarnsAndAStreamOnce(boolean streams) throws Exception {
    StructType schema = StructType.fromDDL("ts TIMESTAMP_NTZ, v LONG");
    Map<String, String> options = Map.of("addr", "127.0.0.1:9000", "table", "t", "timestamp", "ts");
    LaneSettings settings =
        (streams ? OneTask.ofStream(schema, options) : OneTask.ofBatch(schema, options)).settings();
    LocalDateTime twice = LocalDateTime.parse("2026-04-05T02:30");
    Set<ClockChange> met =
        Set.of(ClockChange.at(twice, ZoneId.of("Australia/Sydney")).orElseThrow());

    MistakeWatch watch = MistakeWatch.of(new WriteRun(null, settings, null, null));
    assertTrue(watch.addClockChanges(settings, met).isPresent());
    assertEquals(!streams, watch.addClockChanges(settings, met).isPresent());
  }
}
