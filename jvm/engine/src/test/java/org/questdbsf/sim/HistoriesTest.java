package org.questdbsf.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.deliver.core.State;

/**
 * Short histories that have once failed. The oracle judges each, and a further assertion shows that
 * the history still meets what it is about.
 */
class HistoriesTest {
  private static Simulation play(String history) {
    Simulation played = Simulation.play(History.parse(history));
    assertEquals(List.of(), played.oracle.findings);
    return played;
  }

  /** How many connections have carried a message. */
  private static long connections(Simulation played) {
    return played.server.inputs.stream()
        .flatMap(input -> input instanceof ModelServer.Message it ? Stream.of(it) : Stream.empty())
        .map(ModelServer.Message::connection)
        .distinct()
        .count();
  }

  @Test
  void aSlowLookupDoesNotCountAgainstTheAcknowledgementTimeout() {
    Simulation played =
        play(
            """
            V10_1 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE b full
            +1000 WRITE 0 b 3 -
            +25 SLOW_SQL 6000
            """);
    assertEquals(1, connections(played));
  }

  @Test
  void aTableReplacedBetweenItsListingAndItsColumnsRefusesNoRow() {
    Simulation played =
        play(
            """
            V10_0 latency=40 hosts=2 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 WRITE 0 a 1 -
            +0 WRITE 0 b 1 -
            +3000 REFUSE replica
            +0 WRITE 0 a 2 -
            +130 WRITE 0 b 1 -
            +236 DROP b
            +0 CREATE b full
            """);
    assertEquals(2, played.server.table("b").rows().size());
  }

  @Test
  void aLookupThatStartsLateTakesNoOldAnswer() {
    Simulation played =
        play(
            """
            V10_1 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN KEYED
            +0 CREATE b full
            +0 WRITE 0 b 1 w:float
            +300 WRITE 1 b 1 -
            +0 WRITE 0 b 1 -
            +50 WRITE 0 b 1 w
            +0 SLOW_SQL 20000
            +20 RENAME b
            """);
    assertFalse(played.oracle.reached.contains("dead letter"));
  }

  @Test
  void aChangeThatOnlyTheLookupForAnOkHasSeenRenewsTheConnection() {
    Simulation played =
        play(
            """
            V10_0 latency=300 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a full
            +2000 WRITE 0 a 3 -
            +500 RETYPE a v
            +2510 WRITE 0 a 1 -
            +0 RETYPE a v
            """);
    assertEquals(2, connections(played));
  }

  @Test
  void aNewColumnThatIsGoneFromASuspendedTableRenewsTheConnection() {
    Simulation played =
        play(
            """
            V10_0 latency=40 hosts=1 processes=2 prior=0 skew=0 sql=true PLAIN PLAIN
            +0 WRITE 0 a 1 -
            +248 WRITE 1 a 5 w:float
            +260 RENAME_COLUMN a v
            +30 SUSPEND a
            +0 WRITE 0 a 1 w
            """);
    assertEquals(3, connections(played));
  }

  @Test
  void aNewColumnThatTheLookupForItsOkMissesRenewsTheConnection() {
    Simulation played =
        play(
            """
            V10_0 latency=300 hosts=1 processes=1 prior=0 skew=0 sql=true APPEND
            +0 CREATE a full
            +0 WRITE 0 a 1 -
            +4000 DROP_COLUMN a v
            +0 WRITE 0 a 3 -
            +4800 DROP_COLUMN a v
            +2000 FEED a 5
            +0 WRITE 0 a 1 -
            """);
    assertEquals(4, connections(played));
  }

  @Test
  void heldOksGetTheirLookupAfterAnAcknowledgementTimeout() {
    Simulation played =
        play(
            """
            V10_0 latency=40 hosts=2 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +0 CREATE b none
            +300 WRITE 0 b 1 w:float
            +0 WRITE 0 b 1 w
            +0 STALL 0 6000
            +3590 WRITE 0 a 2 -
            +30 SLOW_SQL 2000
            +2960 SLOW_SQL 6000
            +300 WRITE 0 b 1 -
            +0 STALL 0 6000
            """);
    assertEquals(4, played.server.table("a").rows().size());
  }

  @Test
  void theLogOfASuccessorSettlesNoColumns() {
    Simulation played =
        play(
            """
            V10_1 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a full
            +0 RETYPE a v
            +1000 WRITE 0 a 1 -
            +0 RETYPE a v
            +2 RENAME a
            +0 FEED a 2
            """);
    assertFalse(played.oracle.reached.contains("dead letter"));
  }

  @Test
  void aCloseDuringASlowLookupSendsNothingAgain() {
    Simulation played =
        play(
            """
            V10_0 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +1000 WRITE 0 a 1 -
            +25 SLOW_SQL 6000
            +100 CLOSE 0 0
            """);
    assertTrue(played.states.contains(State.STOPPED));
  }

  @Test
  void aDistantCloseWaitsForALookupThatIsBehindAnother() {
    Simulation played =
        play(
            """
            V10_0 latency=300 hosts=1 processes=2 prior=0 skew=0 sql=true PLAIN KEYED
            +0 CREATE a full
            +1300 WRITE 0 a 2 -
            +460 WRITE 1 a 1 -
            +900 CLOSE 0 100
            """);
    assertTrue(played.states.contains(State.STOPPED));
  }

  @Test
  void aCloseWaitsForALookupThatBeganLongBefore() {
    Simulation played =
        play(
            """
            V10_0 latency=300 hosts=1 processes=2 prior=0 skew=0 sql=true PLAIN PLAIN
            +0 CREATE a none
            +0 CREATE b none
            +2000 WRITE 0 b 3 -
            +200 WRITE 1 b 1 -
            +0 WRITE 0 a 1 -
            +400 CRASH 1
            +700 WRITE 1 a 1 -
            +2670 CLOSE 0 0
            """);
    assertTrue(played.states.contains(State.STOPPED));
  }

  @Test
  void twoSuspendedTablesWithOwnNewColumnsShareALookup() {
    Simulation played =
        play(
            """
            V10_0 latency=300 hosts=1 processes=1 prior=0 skew=0 sql=true APPEND
            +0 CREATE a none
            +0 CREATE b full
            +0 SUSPEND b
            +0 WRITE 0 b 1 w:float
            +0 SUSPEND a
            +0 WRITE 0 a 1 w:float
            +7000 WRITE 0 a 10 -
            +0 WRITE 0 a 1 -
            +0 WRITE 0 a 2 -
            +0 WRITE 0 b 10 x
            +0 WRITE 0 a 1 -
            """);
    assertEquals(1, connections(played));
  }

  @Test
  void aCloseFarFromTheServerStillDecidesItsOks() {
    Simulation played =
        play(
            """
            V10_0 latency=300 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +480 WRITE 0 a 2 -
            +1330 CLOSE 0 0
            """);
    assertTrue(played.states.contains(State.DECIDING));
  }

  @Test
  void anExpiredLoginDoesNotHoldAnOkThatAnotherWriterHasBlurred() {
    Simulation played =
        play(
            """
            V10_0 latency=40 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +1000 WRITE 0 a 1 -
            +1000 WRITE 0 a 3 -
            +90 FEED a 2
            +0 EXPIRE
            """);
    assertEquals(Set.of(), played.oracle.reached);
  }

  @Test
  void anOkThatFallsShortAfterTheLoginHasExpiredEndsTheWriterWithItsRows() {
    Simulation played =
        play(
            """
            V10_0 latency=40 hosts=1 processes=1 prior=0 skew=0 sql=true APPEND
            +0 CREATE b none
            +0 WRITE 0 b 1 -
            +1000 EXPIRE
            +0 DROP b
            +0 WRITE 0 b 1 -
            """);
    assertTrue(played.oracle.reached.contains("ended with AUTH_FAILED"));
  }

  @Test
  void changedKeysEndTheWriterOnItsOpenConnection() {
    Simulation played =
        play(
            """
            V10_2 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true KEYED
            +0 WRITE 0 a 1 -
            +2000 KEYS a narrow
            +200 WRITE 0 a 1 -
            """);
    assertEquals(Set.of("ended with TABLE_MISMATCH"), played.oracle.reached);
  }

  @Test
  void aWritersOwnColumnInASuspendedTableHoldsNothingBack() {
    Simulation played =
        play(
            """
            V10_0 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +0 CREATE b none
            +0 SUSPEND a
            +0 WRITE 0 a 1 w
            +1200 WRITE 0 a 1 x
            +1200 WRITE 0 a 1 w
            +0 WRITE 0 b 1 -
            """);
    assertEquals(1, connections(played));
  }

  @Test
  void anotherChangeBesideTheWritersOwnIsAwaited() {
    Simulation played =
        play(
            """
            V10_0 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +0 SUSPEND a
            +0 WRITE 0 a 1 w
            +1000 RETYPE a v
            +1200 WRITE 0 a 1 w
            """);
    assertEquals(Set.of("dead letter"), played.oracle.reached);
  }

  @Test
  void anotherTypeForTheWritersOwnColumnIsAwaited() {
    Simulation played =
        play(
            """
            V10_2 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN PLAIN
            +0 CREATE a none
            +0 SUSPEND a
            +0 WRITE 0 a 1 w:float
            +1200 WRITE 1 a 1 w
            """);
    assertEquals(Set.of("dead letter"), played.oracle.reached);
  }

  @Test
  void aColumnThatIsDroppedBeforeAnyLookupHasShownItNeedsANewConnection() {
    Simulation played =
        play(
            """
            V10_0 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a full
            +0 WRITE 0 a 1 w
            +1700 DROP_COLUMN a w
            +0 WRITE 0 a 1 w
            """);
    assertEquals(2, connections(played));
  }

  @Test
  void aTableThatTheServerCreatesNeedsNoNewConnection() {
    Simulation played =
        play(
            """
            V10_0 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 WRITE 0 a 3 w
            +2000 WRITE 0 a 3 x
            +2000 WRITE 0 a 3 x
            """);
    assertEquals(1, connections(played));
  }

  @Test
  void aDeadLetterThatFailsWaitsForTheFramesInFlight() {
    Simulation played =
        play(
            """
            V10_0 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE b none
            +0 FAIL_LETTERS 3000
            +0 ADD_COLUMN b w
            +0 WRITE 0 a 1 -
            +0 WRITE 0 b 1 w
            """);
    assertEquals(Set.of("dead letter"), played.oracle.reached);
  }

  @Test
  void aFrameWaitsWhileItsLookupFails() {
    Simulation played =
        play(
            """
            V10_2 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +0 WRITE 0 a 1 -
            +100 RETYPE a v
            +200 FAIL_SQL 1500
            +0 WRITE 0 a 1 -
            """);
    assertEquals(Set.of("dead letter"), played.oracle.reached);
  }

  @Test
  void aCloseWhileADeadLetterIsWrittenDoesNotHaveItWrittenAgain() {
    String history =
        """
        V10_2 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
        +0 CREATE a none
        +0 RETYPE a v
        +1000 WRITE 0 a 1 -
        +21 CLOSE 0 0
        """;
    List<String> trace = new ArrayList<>();
    Simulation.play(History.parse(history), "", trace::add);
    List<String> around =
        trace.stream().filter(line -> line.matches(".*(SAVING|LettersSaved|CLOSE).*")).toList();
    assertEquals(3, around.size(), around.toString());
    assertTrue(around.get(1).contains("CLOSE"), around.toString());
  }

  @Test
  void aWriterWhoseNewColumnAnotherHasGivenAnotherTypeWaitsFromItsNextLookupOn() {
    Simulation played =
        play(
            """
            V10_2 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN PLAIN
            +0 CREATE a none
            +0 SUSPEND a
            +500 WRITE 0 a 1 -
            +0 WRITE 1 a 1 -
            +500 STALL 1 3000
            +0 WRITE 1 a 1 w
            +200 WRITE 0 a 1 w:float
            +1800 WRITE 1 a 1 w
            """);
    assertTrue(played.oracle.reached.contains("dead letter"));
  }

  @Test
  void changedKeysAreNoticedAlthoughAnotherTablesListingServes() {
    Simulation played =
        play(
            """
            V10_2 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true KEYED
            +0 WRITE 0 b 1 -
            +0 WRITE 0 a 1 -
            +200 KEYS a narrow
            +1900 WRITE 0 b 1 -
            +2 WRITE 0 a 1 -
            """);
    assertEquals(Set.of("ended with TABLE_MISMATCH"), played.oracle.reached);
  }

  @Test
  void aFrameDoesNotRelyOnAListingFromBeforeOtherTablesWereCreated() {
    Simulation played =
        play(
            """
            V10_2 latency=300 hosts=1 processes=1 prior=0 skew=0 sql=true KEYED
            +0 CREATE b full
            +0 WRITE 0 b 1 -
            +1800 WRITE 0 a 1 -
            +1000 KEYS b none
            """);
    assertEquals(Set.of("ended with TABLE_MISMATCH"), played.oracle.reached);
  }

  @Test
  void aColumnThatAnotherClientHasJustAddedIsNotTakenForTheWritersOwn() {
    Simulation played =
        play(
            """
            V10_2 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a full
            +1000 WRITE 0 a 1 w
            +2 LAG a 8000
            +0 ADD_COLUMN a w
            +2000 WRITE 0 a 1 w
            """);
    assertTrue(played.oracle.reached.contains("dead letter"));
  }

  @Test
  void withoutSqlASlowOkDoublesNothing() {
    Simulation played =
        play(
            """
            V10_1 latency=300 hosts=1 processes=1 prior=0 skew=0 sql=false PLAIN
            +0 WRITE 0 a 10 -
            +3030 BUSY 700
            """);
    assertEquals(1, connections(played));
  }

  @Test
  void oneSlowLookupDoesNotPutOffTheNextOnes() {
    Simulation played =
        play(
            """
            V10_1 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 WRITE 0 a 1 -
            +0 WRITE 0 b 1 -
            +100 SLOW_SQL 6000
            +200 WRITE 0 b 1 -
            +100 WRITE 0 a 1 -
            +0 RETYPE a v
            """);
    assertEquals(Set.of("dead letter"), played.oracle.reached);
  }

  @Test
  void aBusyWriterBesideAFeedDoesNotPauseForItsLookups() {
    String history =
        "V10_2 latency=40 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN\n+0 CREATE a none\n"
            + "+30 WRITE 0 a 1 -\n+0 FEED a 1\n".repeat(150);
    List<String> trace = new ArrayList<>();
    Simulation.play(History.parse(history), "", trace::add);
    List<String> later = trace.subList(trace.size() / 2, trace.size());
    assertTrue(later.stream().anyMatch(line -> line.contains("Answered")));
    assertEquals(List.of(), later.stream().filter(line -> line.contains("AWAITING")).toList());
  }

  @Test
  void aCorrectionWaitsForTheRowsThatItReplacesAlsoAfterACrash() {
    Simulation played =
        play(
            """
            V10_0 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true APPEND APPEND
            +0 CREATE a full
            +0 DOWN 0 1500
            +0 CORRECT 0 a 3 next
            +0 CORRECT 1 a 3 next
            +0 CORRECT 0 a 3 next
            +100 CRASH 0
            """);
    assertTrue(played.states.contains(State.AWAITING_ORDER));
  }

  @Test
  void aTableWithoutKeysWaitsForNoOrder() {
    Simulation played =
        play(
            """
            V10_0 latency=10 hosts=1 processes=1 prior=0 skew=0 sql=true APPEND APPEND
            +0 CREATE a none
            +0 CORRECT 0 a 3 next
            +0 CORRECT 1 a 3 next
            """);
    assertFalse(played.states.contains(State.AWAITING_ORDER));
  }

  @Test
  void anUncheckedTableDoesNotWeakenTheAuditOfAnother() {
    Simulation played =
        play(
            """
            V10_0 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE a none
            +0 WRITE 0 a 1 -
            +2000 WRITE 0 a 5 -
            +2 EXPIRE
            +0 DROP a
            +0 WRITE 0 b 1 -
            """);
    assertEquals(
        Set.of("acknowledged and discarded", "ended with AUTH_FAILED"), played.oracle.reached);
  }

  @Test
  void theColumnsOfASuccessorDoNotVouchForADroppedTable() {
    Simulation played =
        play(
            """
            V10_0 latency=1 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +0 CREATE b full
            +0 WRITE 0 b 1 -
            +9 DROP b
            +0 WRITE 0 b 1 -
            +6 CREATE b full
            """);
    assertTrue(played.oracle.reached.contains("acknowledged and discarded"));
  }

  @Test
  void aTableThatIsReplacedBeforeAnyLookupHasShownItLosesNoRow() {
    Simulation played =
        play(
            """
            V10_0 latency=40 hosts=1 processes=1 prior=0 skew=0 sql=true PLAIN
            +1000 WRITE 0 a 1 -
            +230 DROP a
            +0 FEED a 12
            +1000 WRITE 0 a 3 -
            """);
    assertTrue(played.oracle.reached.contains("acknowledged and discarded"));
  }
}
