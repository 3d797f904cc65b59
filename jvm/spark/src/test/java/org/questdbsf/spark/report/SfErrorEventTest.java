package org.questdbsf.spark.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Instant;
import java.util.TreeSet;
import org.apache.commons.lang3.SerializationUtils;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.Policy;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;

/** Tests an error event's contents, and that its JSON matches what Python expects. */
class SfErrorEventTest {
  private static final Instant AT = Instant.parse("2026-07-01T10:00:00Z");
  private static final TaskRef TASK = new TaskRef("q", 4, 2);

  private static final RowRange ROWS = new RowRange(TASK, "t", 11, 15);

  private static SenderError error(long from, long to, String table) {
    return new SenderError(
        Category.SCHEMA_MISMATCH,
        Policy.DROP,
        3,
        7,
        from,
        to,
        table,
        5,
        "say \"no\"\u0001",
        "h:9000",
        AT,
        "/letters/f");
  }

  @Test
  void aRefusedFrameIsReportedWithItsRows() {
    SfErrorEvent event = SfErrorEvent.of(error(8, 8, null), "lane-1", ROWS, "other");
    assertEquals(
        "SCHEMA_MISMATCH (status 0x03), frame 8, table 't', rows 11 to 15 of partition 2 of batch"
            + " 4, host h:9000, policy DROP: say \"no\"\\u0001 [kept in /letters/f]",
        event.describe());
    assertEquals("q", event.queryId(), "that of the rows");
  }

  @Test
  void theServersTableTakesPrecedence() {
    assertEquals("u", SfErrorEvent.of(error(8, 8, "u"), "lane-1", ROWS, "q").table());
  }

  @Test
  void anErrorWithoutFramesNamesNoRows() {
    SfErrorEvent event = SfErrorEvent.of(error(9, 8, null), "lane-1", ROWS, "asked");
    assertFalse(event.describe().contains("frame"), event.describe());
    assertEquals(-1, event.fromFsn());
    assertNull(event.table());
    assertEquals("asked", event.queryId());
    assertEquals(-1, event.partition());
  }

  @Test
  void anUnknownFrameHasNoRows() {
    SfErrorEvent event = SfErrorEvent.of(error(3, 3, null), "lane-1", RowRange.UNKNOWN, "asked");
    assertEquals(3, event.fromFsn());
    assertEquals(0, event.fromRow());
    assertEquals("asked", event.queryId());
  }

  @Test
  void aRowThatCannotBeWrittenHasItsCodeAsCategory() {
    SfException invalid = new SfException(ErrorCode.VALUE_INVALID, "column 'x': too long");
    SfErrorEvent event = SfErrorEvent.of(invalid, TASK, "t", 12);
    assertEquals(
        "VALUE_INVALID, table 't', rows 12 to 12 of partition 2 of batch 4, policy HALT: column"
            + " 'x': too long",
        event.describe());
  }

  @Test
  void theJsonHasEveryPartOfTheEvent() throws Exception {
    SfErrorEvent event = SfErrorEvent.of(error(8, 8, null), "lane-1", ROWS, "q");
    JsonNode json = new ObjectMapper().readTree(SfEvent.of(event).toJson());
    assertEquals("error", json.path("kind").asText());
    assertEquals(event.describe(), json.path("message").asText());
    JsonNode inner = json.path("error");
    assertEquals("say \"no\"\u0001", inner.path("message").asText());
    assertEquals(8, inner.path("from_fsn").asLong());
    assertEquals(15, inner.path("to_row").asLong());
    assertEquals("/letters/f", inner.path("dead_letter").asText());
    TreeSet<String> names = new TreeSet<>();
    inner.fieldNames().forEachRemaining(names::add);
    assertEquals(
        "at batch category dead_letter executor from_fsn from_row host message partition policy"
            + " query_id server slot status table to_fsn to_row",
        String.join(" ", names));
  }

  @Test
  void theEnginesErrorReachesTheDriver() {
    SenderError error = error(8, 8, null);
    SfErrorEvent event = SfErrorEvent.of(error, "lane-1", ROWS, "q");
    SfErrorEvent received = SerializationUtils.roundtrip(event);
    assertEquals(event, received);
    assertEquals(error, received.cause());
  }
}
