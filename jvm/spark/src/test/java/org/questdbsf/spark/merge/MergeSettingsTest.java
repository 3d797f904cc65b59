package org.questdbsf.spark.merge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

class MergeSettingsTest {
  private static final StructType ROWS = StructType.fromDDL("ts TIMESTAMP, day DATE, up BOOLEAN");
  private static final MergeSettings SETTINGS =
      new MergeSettings(
          SfOptions.of(
              Map.of(
                  "addr", "h:1",
                  "table", "t",
                  "unsupported", "skip",
                  "nulls_byte", "zero",
                  "column_types", "day DATE, other UUID")),
          new TableDescription(
              "t",
              "T",
              1,
              "t~1",
              Map.of("ts", "TIMESTAMP", "day", "DATE", "up", "BOOLEAN", "b", "BYTE"),
              Optional.of("ts"),
              "DAY",
              List.of("ts"),
              new TableDescription.Ttl(0, "HOUR"),
              true,
              false,
              false));

  @Test
  void theWriteStoresRowsAsTheyWereRead() {
    SfOptions options = SETTINGS.options(ROWS);
    assertFalse(options.isSet(SfOption.UNSUPPORTED));
    assertFalse(options.mayCreateTable());
    assertEquals("\"day\" DATE", options.get(SfOption.COLUMN_TYPES));
    assertEquals("ts", options.get(SfOption.TIMESTAMP));
    assertEquals("error", options.get(SfOption.NEW_COLUMNS));
  }

  @Test
  void aNullIsRejectedWhereNeitherTheTypeNorAnOptionTakesIt() {
    assertEquals(
        List.of("ts", "up"),
        Stream.of("ts", "day", "up", "b").filter(SETTINGS::rejectsNull).toList());
  }
}
