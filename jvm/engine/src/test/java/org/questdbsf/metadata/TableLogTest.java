package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.questdbsf.metadata.UnionQuery.Row;

/** Tests when the columns of a table whose log is behind count as settled. */
class TableLogTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long YEAR = 31_000_000;

  private final TableLog log = new TableLog(-1);

  /** One statement reads the columns and then the position, of a log that was behind at first. */
  private void list(long applied, long logged, long at) {
    log.listed(new Row("t", applied + "/" + logged, false), false, at);
    log.columnsRead(true, false);
  }

  @Test
  void aChangeMayHaveBeenAppliedAfterTheColumnsWereOpened() {
    list(7, 7, 10);
    assertFalse(log.isSettledSince(10));
    assertTrue(log.hasPassedTarget());
    list(9, 12, 20);
    assertTrue(log.isSettledSince(10));
    assertFalse(log.isSettledSince(20));
  }

  @Test
  void aLongLogIsScannedOnlyIfItDoesNotCatchUp() {
    list(YEAR, YEAR + 5, 0);
    assertFalse(log.isWorthScanning(SECOND / 2, false));
    assertTrue(log.isWorthScanning(SECOND, false));
    list(YEAR + 1, YEAR + 9, SECOND);
    log.scanned(YEAR - 3, 0, SECOND);
    assertTrue(log.isSettledSince(SECOND));
    assertFalse(log.lags(), "the next listing does not scan it");
  }

  @Test
  void aPendingChangeIsAwaitedWithoutFurtherScans() {
    list(3, 9, 10);
    log.scanned(5, 1, 20);
    list(4, 9, 30);
    assertFalse(log.isSettledSince(10));
    assertFalse(log.isWorthScanning(30, false));
    list(5, 9, 40);
    assertFalse(log.isSettledSince(10));
    list(5, 9, 50);
    assertTrue(log.isSettledSince(20));
  }

  /** A server does not count the changes of a suspended table until some seconds later. */
  @Test
  void aResumedTableIsScannedAlthoughItLooksApplied() {
    log.listed(new Row("t", "3/3", false), true, 10);
    log.columnsRead(true, true);
    log.scanned(0, 0, 10);
    log.listed(new Row("t", "3/3", false), false, 20);
    log.columnsRead(true, true);
    assertFalse(log.isSettledSince(20));
    assertTrue(log.isWorthScanning(20, false));
  }
}
