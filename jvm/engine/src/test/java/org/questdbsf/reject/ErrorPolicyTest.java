package org.questdbsf.reject;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.reject.FrameRefusal.Retryability;

/** Tests the policies that apply if no key is set. */
class ErrorPolicyTest {
  private static Policy byDefault(
      ConfigPreset defaults, boolean canKeep, Category c, Retryability retryability) {
    return new ErrorPolicy(SenderConfig.parse("ws::addr=h;"), defaults, canKeep)
        .of(c, retryability);
  }

  @ParameterizedTest
  @CsvSource({
    "SCHEMA_MISMATCH, PERMANENT,      DROP,        HALT,        HALT",
    "WRITE_ERROR,     PERMANENT,      DROP,        HALT,        HALT",
    "LOCAL_FAILURE,   PERMANENT,      DROP,        HALT,        HALT",
    "PARSE_ERROR,     PERMANENT,      HALT,        HALT,        HALT",
    "SECURITY_ERROR,  PERMANENT,      HALT,        HALT,        HALT",
    "INTERNAL_ERROR,  PERMANENT,      HALT,        HALT,        HALT",
    "WRITE_ERROR,     UNCLEAR,        RETRY,       RETRY,       RETRY",
    "INTERNAL_ERROR,  UNCLEAR,        RETRY,       RETRY,       RETRY",
    "WRITE_ERROR,     TRANSIENT,      RETRY,       RETRY,       RETRY",
    "INTERNAL_ERROR,  TRANSIENT,      RETRY,       RETRY,       RETRY",
    "INTERNAL_ERROR,  NEW_CONNECTION, RETRY,       RETRY,       RETRY",
    "DICTIONARY_GAP,  NEW_CONNECTION, RETRY,       RETRY,       RETRY",
    "NOT_WRITABLE,    TRANSIENT,      RETRY_OTHER, RETRY_OTHER, RETRY_OTHER",
    "UNKNOWN,         UNCLEAR,        RETRY,       RETRY,       RETRY",
  })
  void policiesByDefault(
      Category category,
      Retryability retryability,
      Policy withSink,
      Policy withoutSink,
      Policy sink) {
    assertEquals(withSink, byDefault(ConfigPreset.ENGINE, true, category, retryability));
    assertEquals(withoutSink, byDefault(ConfigPreset.ENGINE, false, category, retryability));
    assertEquals(sink, byDefault(ConfigPreset.SINK, true, category, retryability));
  }
}
