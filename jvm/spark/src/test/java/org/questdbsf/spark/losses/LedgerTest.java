package org.questdbsf.spark.losses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;

/** Which batch an alarm names, however long the stream has run. */
class LedgerTest {
  private Ledger ledger = new Ledger(List.of(), List.of(), 0, 0);

  static Mark mark(long table, long transaction, long atMillis) {
    return new Mark("db:9000", "t" + table, table, "t~" + table, transaction, atMillis, null, null);
  }

  /** A batch whose one transaction has the batch's number. */
  private void deliver(long batch, long atMillis) {
    ledger.recordStart(new BatchStart(batch, "at " + atMillis, List.of("" + batch)));
    ledger.add(mark(1, batch, atMillis));
    ledger.markDeliveredBefore(batch + 1);
  }

  private OptionalLong lose(Predicate<Mark> which) {
    LogAudit.Result audit = new LogAudit.Result();
    ledger.marks().stream().filter(which).forEach(audit.lost()::add);
    return ledger.apply(audit);
  }

  @Test
  void aShortStreamNamesExactlyTheFirstLostBatchAndOnlyOnce() {
    for (int batch = 0; batch < 100; batch++) {
      deliver(batch, 100 * batch);
    }
    assertEquals(OptionalLong.of(40), lose(mark -> mark.transaction() >= 40));
    assertEquals(List.of("40"), ledger.startOf(40).offsets());
    assertEquals(OptionalLong.empty(), lose(mark -> mark.transaction() >= 40));
  }

  @Test
  void aSecondRestoreOfTheSameBackupNamesTheRowsThatWereRepaired() {
    for (int batch = 0; batch < 10; batch++) {
      deliver(batch, 5000 * batch);
    }
    lose(mark -> mark.transaction() >= 4);
    deliver(10, 60_000);
    assertEquals(OptionalLong.of(4), lose(mark -> mark.transaction() >= 4));
  }

  @Test
  void afterAYearItIsSmallAndNamesABatchShortlyBeforeLastWeeksBackup() {
    long step = TimeUnit.MINUTES.toMillis(5);
    long batches = TimeUnit.DAYS.toMillis(365) / step;
    for (long batch = 0; batch < batches; batch++) {
      deliver(batch, batch * step);
    }
    assertEquals(Ledger.MAX_ENTRIES, ledger.entries().size());
    assertTrue(ledger.pruneAndListStarts().size() <= Ledger.MAX_ENTRIES + 1);
    long backup = batches - TimeUnit.DAYS.toMillis(7) / step;
    long named = lose(mark -> mark.transaction() >= backup).orElseThrow();
    assertEquals(named, ledger.startOf(named).batch());
    assertTrue(named <= backup && (backup - named) * step < TimeUnit.DAYS.toMillis(1), "" + named);
    assertEquals(OptionalLong.of(0), lose(mark -> true));
  }

  /** Lanes deliver the batches of an outage in no order, to more tables than an entry keeps. */
  @Test
  void noLostRowBelongsToABatchBeforeTheNamedOne() {
    for (long seed = 0; seed < 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      ledger = new Ledger(List.of(), List.of(), 0, 0);
      int tables = random.nextInt(1, 2 * Ledger.MAX_MARKS);
      long backup = random.nextInt(1, 1000);
      long firstLost = Long.MAX_VALUE;
      long now = 0;
      long committed = 0;
      for (long transaction = 0; transaction < 1000; transaction++) {
        committed += random.nextInt(2);
        long batch = random.nextLong(ledger.firstUndelivered(), committed + 1);
        now += random.nextInt(20) == 0 ? 5000 : 10;
        ledger.recordStart(new BatchStart(committed, "", List.of()));
        ledger.add(mark(random.nextInt(tables), transaction, now));
        firstLost = transaction >= backup ? Math.min(firstLost, batch) : firstLost;
        ledger.markDeliveredBefore(random.nextInt(8) == 0 ? batch : 0);
      }
      long named = lose(mark -> mark.transaction() >= backup).orElseThrow();
      assertTrue(ledger.startOf(named).batch() <= firstLost, "seed " + seed);
    }
  }

  @Test
  void aLowerNumberAfterAPauseDoesNotReplaceTheEvidence() {
    ledger.add(mark(1, 70, 0));
    assertTrue(ledger.suggestsRestore(mark(1, 11, 3000)));
    ledger.add(mark(1, 90, 3000)); // another feed has overtaken the number
    assertEquals(List.of(70L, 90L), ledger.marks().stream().map(Mark::transaction).toList());
  }

  @Test
  void batchesThatSparkWritesAgainAreForgotten() {
    for (int batch = 0; batch < 5; batch++) {
      deliver(batch, 1000 * batch);
    }
    ledger =
        new Ledger(ledger.entries(), ledger.pruneAndListStarts(), ledger.firstUndelivered(), 3);
    assertEquals(3, ledger.firstUndelivered());
    assertEquals(OptionalLong.empty(), lose(mark -> mark.transaction() >= 3));
  }

  @Test
  void aLongOutageKeepsFewStartsAndItsFirst() {
    deliver(0, 0);
    for (int batch = 1; batch < 10_000; batch++) {
      ledger.recordStart(new BatchStart(batch, "", List.of()));
    }
    assertTrue(ledger.pruneAndListStarts().size() <= 3 * Ledger.MAX_ENTRIES);
    assertEquals(1, ledger.startOf(ledger.firstUndelivered()).batch());
  }
}
