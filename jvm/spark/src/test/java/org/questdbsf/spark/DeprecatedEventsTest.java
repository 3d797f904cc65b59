package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.Policy;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.report.SfEvent.Kind;
import org.questdbsf.spark.report.TaskRef;

/** Handlers of the old event types see what they always saw. */
@SuppressWarnings("deprecation")
class DeprecatedEventsTest {
  @ParameterizedTest
  @CsvSource({
    "STARTED,STARTED",
    "ERROR,ERROR",
    "HEALTH,HEALTH",
    "TABLE,TABLE",
    "ENDED,ENDED",
    "FAILED,ENDED",
    "DEAD_LETTER,"
  })
  void kindsAreTheOldOnes(Kind today, SfEvent.Kind old) throws Exception {
    SfEvent event =
        SfEvent.of(org.questdbsf.spark.report.SfEvent.ofQuery(today, "q", "text")).orElse(null);
    assertEquals(old, event == null ? null : event.kind());
    if (event != null) {
      assertEquals("q text", event.queryId() + " " + event.message());
      String inJson = new ObjectMapper().readTree(event.toJson()).get("kind").asText();
      assertEquals(old.name().toLowerCase(Locale.ROOT), inJson);
    }
  }

  @Test
  void anErrorKeepsEveryValue() throws Exception {
    SenderError cause =
        new SenderError(
            Category.WRITE_ERROR,
            Policy.DROP,
            9,
            1,
            2,
            3,
            "t",
            4,
            "no",
            "h:1",
            Instant.EPOCH,
            "kept");
    RowRange rows = new RowRange(new TaskRef("q", 5, 6), "t", 7, 8);
    var today =
        new org.questdbsf.spark.report.SfErrorEvent(
            "WRITE_ERROR", cause, "slot", rows, new ExecutorId("e", "host"));
    SfErrorEvent old =
        SfEvent.of(org.questdbsf.spark.report.SfEvent.of(today)).orElseThrow().error();
    for (RecordComponent value : SfErrorEvent.class.getRecordComponents()) {
      Object expected = today.getClass().getMethod(value.getName()).invoke(today);
      assertEquals(expected, value.getAccessor().invoke(old), value.getName());
    }
  }
}
