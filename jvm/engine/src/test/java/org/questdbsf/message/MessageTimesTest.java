package org.questdbsf.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** The zone of a time in a pattern of {@code json_formats} is exact, or the time is refused. */
class MessageTimesTest {
  private static final Instant SEVEN = Instant.parse("2026-01-01T07:00:00Z");
  private static final String WITH_ZONE = "yyyy-MM-dd HH:mm z";

  private static Instant read(String pattern, String text) {
    ZoneId session = ZoneId.of("Asia/Kolkata");
    MessageTimes times = new MessageTimes(session, ConversionRules.UNSET, pattern, false, SEVEN);
    return times.instant(text.toCharArray(), 0, text.length());
  }

  @ParameterizedTest
  @ValueSource(strings = {"07:00 GMT", "07:00 UTC", "08:00 Europe/Paris"})
  void aZoneWithOneMeaningIsTaken(String time) {
    assertEquals(SEVEN, read(WITH_ZONE, "2026-01-01 " + time));
  }

  @ParameterizedTest
  @ValueSource(strings = {"12:30 IST", "02:00 EST"})
  void anAbbreviationIsRefused(String time) {
    SfException refusal =
        assertThrows(SfException.class, () -> read(WITH_ZONE, "2026-01-01 " + time));
    assertEquals(ErrorCode.VALUE_INVALID, refusal.code());
  }

  @Test
  void aLiteralZMeansUtc() {
    assertEquals(SEVEN, read("yyyyMMddHH'Z'", "2026010107Z"));
  }
}
