package org.questdbsf.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** The zone and the form of a time in a message are exact, or the time is rejected. */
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

  @ParameterizedTest
  @CsvSource({
    "20260105, yyyyMMdd, 2026-01-04T18:30:00Z",
    "2026010509, yyyyMMddHH, 2026-01-05T03:30:00Z",
    "202601050930, yyyyMMddHHmm, 2026-01-05T04:00:00Z",
    "20260105093001, yyyyMMddHHmmss, 2026-01-05T04:00:01Z",
    "20260105093001002, yyyyMMddHHmmssSSS, 2026-01-05T04:00:01.002Z"
  })
  void theDigitsOfADateNeedTheirForm(long digits, String form, Instant time) {
    // By then, such ten digits are also recent seconds, as are those of the row before.
    Instant later = Instant.parse("2035-01-01T00:00:00Z");
    MessageTimes times =
        new MessageTimes(ZoneOffset.UTC, ConversionRules.UNSET, null, false, later);
    times.instant(SEVEN.getEpochSecond());
    for (Executable reading :
        List.<Executable>of(() -> times.instant(digits), () -> read(null, digits + ".0"))) {
      String message = assertThrows(SfException.class, reading).getMessage();
      assertTrue(message.contains("'" + form + "'"), message);
    }
    assertEquals(time, read(form, Long.toString(digits)));
  }

  @ParameterizedTest
  @CsvSource({"unset, 1969123123", "unset, 2026010524", "unset, 2026010509.5", "s, 2026010509"})
  void otherNumbersAreSeconds(String unit, BigDecimal number) {
    MessageTimes times = new MessageTimes(ZoneOffset.UTC, unit, null, false, SEVEN);
    assertEquals(number.longValue(), times.instant(number).getEpochSecond());
  }

  @Test
  void aLiteralZMeansUtc() {
    assertEquals(SEVEN, read("yyyyMMddHH'Z'", "2026010107Z"));
  }
}
