package org.questdbsf.spark.write.start;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.HostRound;
import org.questdbsf.spark.advice.statement.Correction;

/** Tests which refused connections get a corrected statement. */
class ConnectRefusalTest {
  @ParameterizedTest
  @CsvSource({
    "WRONG_PORT, WRONG_PORT, true",
    "VERSION, WRONG_PORT, true",
    "VERSION, MISCONFIGURED, false",
    "WRONG_PORT, AUTH, false"
  })
  void aWrongPortIsCorrectedWhateverItsMessage(Kind first, Kind second, boolean corrected) {
    var hosts = SenderConfig.parse("ws::addr=a:8812,b:8812;").connectSettings().endpoints();
    HostRound round = new HostRound();
    round.failed(hosts.get(0), first, "refused");
    round.failed(hosts.get(1), second, "refused");
    SfException refusal =
        assertThrows(
            SfException.class, () -> ConnectRefusal.throwIfPermanent(round, /* waits= */ false));
    assertEquals(corrected, Correction.suits(refusal));
  }
}
