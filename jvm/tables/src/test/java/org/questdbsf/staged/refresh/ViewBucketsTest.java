package org.questdbsf.staged.refresh;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.server.TimeRanges;

class ViewBucketsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          SAMPLE BY 500T | 2026-03-28T23:00:00Z | 2026-03-28T23:00:00.500Z
          SAMPLE BY 1d | 2026-03-29T00:00:00Z | 2026-03-30T00:00:00Z
          SAMPLE BY 1d ALIGN TO CALENDAR TIME ZONE 'Europe/Berlin' | 2026-03-28T23:00:00Z | 2026-03-29T22:00:00Z
          SAMPLE BY 1d align to calendar time zone 'America/New_York' | 2026-11-01T04:00:00Z | 2026-11-02T05:00:00Z
          SAMPLE BY 1h ALIGN TO CALENDAR TIME ZONE 'Europe/Berlin' | 2026-10-25T00:00:00Z | 2026-10-25T01:00:00Z
          SAMPLE BY 1M ALIGN TO CALENDAR TIME ZONE 'Asia/Kolkata' | 2026-02-28T18:30:00Z | 2026-03-31T18:30:00Z
          SAMPLE BY 1M ALIGN TO CALENDAR TIME ZONE 'JST' | 2026-02-28T15:00:00Z | 2026-03-31T15:00:00Z
          timestamp_floor('1d', ts, null, '00:00', 'Europe/Berlin') | 2026-03-28T23:00:00Z | 2026-03-29T22:00:00Z
          """)
  void aBucketEndsWhereTheNextBegins(String query, Instant start, Instant end) {
    ViewBuckets buckets = new ViewBuckets(null, null, query);
    assertEquals(TimeRanges.of(start, end), buckets.at(start));
    assertEquals(end, buckets.length().startOf(end, start));
    assertEquals(start, buckets.length().startOf(end.minusMillis(1), start));
  }
}
