package org.questdbsf.spark.monitor.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.losses.SlotUse;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.report.Verdict.State;
import org.questdbsf.spark.write.plan.Planned;

/** What fails {@code await_visible}, and for whom. */
class WaitRulesTest {
  private final TestDriver driver = new TestDriver();
  private final TestDriver.Write stream = driver.begin(Planned.stream("q"));

  private State failure(TestDriver.Write write) {
    return write.snapshot().visibility().failure(driver.clock.nanoTime()).state();
  }

  private State after(long good, long bad) {
    new Reports("1").dropped(good, bad).to(stream);
    return failure(stream);
  }

  private void raise(TestDriver.Write write) {
    assertEquals(State.DROPPING, failure(write));
    driver.post(state -> state.queries().dropsWereRaised(write.handle.query));
  }

  private TestDriver.Write batch(Caller caller, String id, String table, long good, long bad) {
    TestDriver.Write write = driver.beginFor(caller, Planned.batch(id, "table", table));
    new Reports("1").dropped(good, bad).to(write);
    driver.end(write);
    return write;
  }

  @Test
  void aFeedThatBreaksFailsOnceItsDeadLettersAreMany() {
    assertEquals(State.OK, after(2000, 0));
    for (int n = 0; n < 6; n++) {
      assertEquals(State.OK, after(0, 15));
    }
    assertEquals(State.DROPPING, after(0, 15));
    assertEquals(State.OK, after(50, 0));
  }

  @Test
  void raisedLettersCountUntilGoodRowsFlow() {
    after(1000, 0);
    after(0, 1500);
    raise(stream);
    assertEquals(State.DROPPING, after(0, 0));
    assertEquals(State.OK, after(50, 0));
    after(0, 5000);
    assertEquals(State.DROPPING, after(50, 0), "no call has raised for these");
  }

  @Test
  void expiredRowsCountUntilCurrentRowsFollow() {
    new Reports("1").expired(0, 30).to(stream);
    assertEquals(State.DROPPING, failure(stream));
    assertFalse(stream.verdict().advice().contains("dlq"));
    new Reports("1").expired(200, 300).to(stream);
    assertEquals(State.OK, failure(stream));
  }

  @Test
  void expiredRowsAtTheEndCountOnceTheyOutnumberTheKeptRows() {
    after(4000, 0);
    new Reports("1").expired(0, 4000).to(stream);
    assertEquals(State.OK, failure(stream));
    new Reports("1").expired(0, 1).to(stream);
    assertEquals(State.DROPPING, failure(stream));
  }

  @Test
  void expiredRowsNeitherAddToBadRowsNorHideThem() {
    after(4000, 0);
    after(0, 99);
    new Reports("1").expired(0, 300).to(stream);
    assertEquals(State.OK, failure(stream));
    assertEquals(State.DROPPING, after(0, 1));
  }

  @Test
  void aRaisedBatchWriteCountsUntilItsCallerWritesAgain() {
    Caller first = new Caller(1);
    TestDriver.Write bad = batch(first, "a", "t", 0, 300);
    batch(first, "b", "u", 5, 0);
    raise(bad);
    TestDriver.Write other = batch(new Caller(2), "c", "t", 5, 0);
    assertEquals(State.DROPPING, failure(bad));
    assertEquals(
        List.of(other.handle.query),
        driver.ask(state -> state.queries().unconfirmed(new Caller(2), null)).queries());
    batch(first, "d", "u", 5, 0);
    assertEquals(State.OK, failure(bad));
  }

  @Test
  void aSlotThatTheLedgerNamesIsTheStreamsOwn() {
    TestDriver.Write store = driver.begin(Planned.stream("s", Planned.store(Path.of("/sf"))));
    var foreign = new SlotStatus.Stranding(false, "another sender_id", "drain");
    new Reports("1").found(SlotStatus.found("/sf/old-0", 9, foreign)).to(store);
    assertEquals(State.OK, failure(store));
    List<SlotUse> named = List.of(new SlotUse("h", null, "/sf/old-0", 9));
    var found =
        new Findings(Verdict.OK, Set.of(), null, List.of(), named, Set.of(), true, Verdict.OK);
    store.apply((state, write) -> state.ledgerFound(write.query, found));
    assertEquals(State.STRANDED, failure(store));
  }
}
