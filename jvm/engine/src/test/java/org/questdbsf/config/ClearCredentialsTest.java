package org.questdbsf.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** Credentials for another host need a decision about TLS. */
class ClearCredentialsTest {
  /** Parses keys as separate options, which have no scheme. */
  private static SenderConfig ofOptions(String keys) {
    Map<ConnectKey, String> values = new EnumMap<>(ConnectString.parse("ws::" + keys));
    values.remove(ConnectKey.TLS);
    return SenderConfig.of(values);
  }

  @ParameterizedTest
  @CsvSource({
    "'addr=db:9000;username=u;password=hunter2;',        db:9000",
    "'addr=localhost:9000,10.0.0.7:9000;token=hunter2;', 10.0.0.7:9000",
    "'addr=127.example.org:9000;token=hunter2;',         127.example.org:9000",
  })
  void theyAreRejectedUntilTlsIsSet(String keys, String exposed) {
    SfException e = assertThrows(SfException.class, () -> ofOptions(keys));
    assertEquals(ErrorCode.CONFIG_MISSING, e.code());
    assertNames(e.getMessage(), exposed, "tls=on", "tls=off");
    assertFalse(e.getMessage().contains("hunter2"));
    assertFalse(SenderConfig.parse("ws::" + keys).tls());
  }

  @ParameterizedTest
  @CsvSource({
    "'addr=127.0.0.1:9000,[::1]:9000,LocalHost;token=t;', false",
    "'addr=http://db:9000;token=t;',                      false",
    "'addr=https://db:9000;token=t;',                     true",
    "'addr=db:9000;',                                     false",
  })
  void loopbackOrASchemeSuffices(String keys, boolean tls) {
    assertEquals(tls, ofOptions(keys).tls());
  }
}
