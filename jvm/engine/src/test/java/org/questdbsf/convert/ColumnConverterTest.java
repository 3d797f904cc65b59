package org.questdbsf.convert;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;

/** Times and units. The integration tests compare every other pair with a server's tables. */
class ColumnConverterTest {
  private static ColumnConverter converter(String type, ConversionRules rules) {
    return new ColumnConverter("When", ColumnType.parse(type, "test"), rules);
  }

  @ParameterizedTest
  @CsvSource({
    "TIMESTAMP, unset, 1709287200123456, 1709287200123456",
    "TIMESTAMP, unset, 0, 0",
    "TIMESTAMP, unset, 31536000000000, 31536000000000",
    "TIMESTAMP, unset, -31536000000001, -31536000000001",
    "TIMESTAMP, us, 5, 5",
    "TIMESTAMP, s, -157766400, -157766400000000",
    "TIMESTAMP, s, 2026010509, 2026010509000000",
    "TIMESTAMP, s, 1709287200, 1709287200000000",
    "TIMESTAMP, us, 1709287200, 1709287200",
    "TIMESTAMP, us, 20260105, 20260105",
    "DATE, column, 202613050930, 202613050930",
    "TIMESTAMP_NS, unset, 1709287200123456, 1709287200123456000",
    "TIMESTAMP_NS, column, 1709287200123456789, 1709287200123456789",
    "DATE, column, 1709287200123, 1709287200123",
    "DATE, s, 253402300799, 253402300799000"
  })
  void numbersBecomeTimes(String type, String unit, long number, long time) {
    assertEquals(time, converter(type, ConversionRules.STRICT.withUnit(unit)).timeOfNumber(number));
  }

  @ParameterizedTest
  @CsvSource({
    "TIMESTAMP, unset, 1709287200, seconds",
    "TIMESTAMP, unset, 1709287200123, milliseconds",
    "TIMESTAMP_NS, column, 1709287200123456, microseconds",
    "DATE, column, 1709287200, seconds",
    "DATE, s, 253402300800, 9999",
    "TIMESTAMP, ms, 1709287200123456, 9999",
    "TIMESTAMP, unset, 20260105, yyyyMMdd",
    "DATE, column, 20260105, yyyyMMdd",
    "TIMESTAMP, unset, 2026010509, 'form yyyyMMddHH,'",
    "TIMESTAMP, unset, 1970010100, 'form yyyyMMddHH,'",
    "TIMESTAMP, unset, 1969123123, looks like seconds",
    "TIMESTAMP, unset, 2026010524, looks like seconds",
    "TIMESTAMP, unset, 202601050930, 'form yyyyMMddHHmm,'",
    "DATE, column, 195001050930, 'form yyyyMMddHHmm,'",
    "TIMESTAMP, unset, 20458, would be 1970",
    "TIMESTAMP, unset, 20261305, would be 1970",
    "TIMESTAMP, unset, 31535999999999, would be 1970-12-31",
    "TIMESTAMP, unset, -157766400, would be 1969",
    "TIMESTAMP, unset, -31536000000000, would be 1969-01-01",
    "TIMESTAMP_NS, column, -157766400000000, would be 1969",
    "DATE, column, 20458, would be 1970",
    "TIMESTAMP, unset, 20260105093000, yyyyMMddHHmmss",
    "TIMESTAMP, unset, 20260105093000123, yyyyMMddHHmmssSSS",
    "TIMESTAMP, ns, 1, precision"
  })
  void unitsAreNotGuessed(String type, String unit, long number, String cause) {
    ColumnConverter converter = converter(type, ConversionRules.STRICT.withUnit(unit));
    SfException e = assertThrows(SfException.class, () -> converter.timeOfNumber(number));
    assertEquals(ErrorCode.VALUE_INVALID, e.code());
    assertTrue(e.getMessage().contains(cause), e.getMessage());
  }

  @ParameterizedTest
  @CsvSource({
    "2024-03-01T10:00:00Z, 1709287200000000",
    "2024-03-01T11:00:00.5+01:00, 1709287200500000",
    "2024-03-01 05:00:00-0500, 1709287200000000",
    "2024-03-01 12:00:00+02, 1709287200000000",
    "2024-03-01T10:00:00,",
    "2024-03-01,",
    "2024-02-30T10:00:00Z,",
    "2024-03-01T10:00:00.0000001Z,"
  })
  void textNeedsAnOffset(String text, Long micros) {
    ColumnConverter converter = converter("TIMESTAMP", ConversionRules.STRICT);
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    if (micros == null) {
      assertThrows(SfException.class, () -> converter.timeOfText(utf8, 0, utf8.length));
    } else {
      assertEquals(micros, converter.timeOfText(utf8, 0, utf8.length));
    }
  }

  @Test
  void rulesSurviveTheirStoredFormAndKeepTheirUnit() {
    ConversionRules rules =
        new ConversionRules(
            "s",
            Map.of("when", "ms"),
            true,
            Set.of(QwpType.SHORT),
            Set.of("price"),
            true,
            true,
            true,
            Set.of("key"),
            true,
            true,
            true,
            new UncheckedRows(
                Set.of("key", "price"),
                Set.of(QwpType.BYTE),
                new Allowed(Set.of(ErrorCode.COLUMNS_OMITTED))));
    assertEquals(rules, new RulesDraft(rules).build());
    assertEquals(rules, ConversionRules.fromMap(rules.toMap()));
    assertEquals(2000, converter("TIMESTAMP", rules).timeOfNumber(2));
    assertEquals("s", rules.amendedBy(ConversionRules.STRICT.withUnit("ns")).unit());
    assertEquals("s", ConversionRules.STRICT.amendedBy(rules).unit());
  }
}
