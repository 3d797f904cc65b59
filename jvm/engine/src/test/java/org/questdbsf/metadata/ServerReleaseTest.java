package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerReleaseTest {
  @ParameterizedTest
  @CsvSource({
    "10.0.0, 10000000, false",
    "10.4.3, 10004003, false",
    "10.5.0, 10005000, true",
    "Enterprise 4.0.1, 10000001, false",
    "Enterprise 4.2.1, 10002001, false",
    "Enterprise 4.2.2, 10003000, false",
    "Enterprise 5.0.0, 10004000, false",
    "Enterprise 5.1.0, 10005000, true",
    "Enterprise 6.0.0, 11004000, true"
  })
  void aReleaseCountsAsTheOneThatItIsBuiltOn(String version, int number, boolean isNewer) {
    ServerRelease release = ServerRelease.of("Build Information: QuestDB " + version + ", JDK 25");
    assertEquals(number, release.number());
    assertEquals(isNewer, release.isNewerThanKnown());
  }
}
