package org.questdbsf.spark.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Tests the mapping from frames to rows. */
class FrameRowsTest {
  private static final TaskRef TASK = new TaskRef("q", 1, 2);

  private final FrameRows frameRows = new FrameRows();

  private static RowRange rows(long from, long to) {
    return new RowRange(TASK, "t", from, to);
  }

  @Test
  void rowsAreFoundByEachOfTheirFrames() {
    frameRows.begin(0, rows(1, 10), -1);
    frameRows.end(2);
    frameRows.begin(3, rows(11, 20), -1);
    frameRows.end(3);
    assertEquals(rows(1, 10), frameRows.find(0).orElseThrow());
    assertEquals(rows(1, 10), frameRows.find(2).orElseThrow());
    assertEquals(rows(11, 20), frameRows.find(3).orElseThrow());
    assertTrue(frameRows.find(4).isEmpty());
  }

  @Test
  void anErrorMayComeBeforeTheLastFrameIsKnown() {
    frameRows.begin(5, rows(1, 10), -1);
    assertEquals(rows(1, 10), frameRows.find(5).orElseThrow());
    assertEquals(rows(1, 10), frameRows.find(9).orElseThrow());
    assertTrue(frameRows.find(4).isEmpty());
    frameRows.end(6);
    assertTrue(frameRows.find(9).isEmpty());
  }

  @Test
  void rowsThatWerePublishedInNoFrameAreForgotten() {
    frameRows.begin(0, rows(1, 10), -1);
    frameRows.end(-1);
    assertTrue(frameRows.find(0).isEmpty());
    frameRows.begin(0, rows(1, 5), -1);
    frameRows.end(0);
    assertEquals(rows(1, 5), frameRows.find(0).orElseThrow());
  }

  @Test
  void onlyAcknowledgedFramesAreEvictedEarly() {
    for (int fsn = 0; fsn < 3000; fsn++) {
      frameRows.begin(fsn, rows(fsn, fsn), fsn < 2000 ? fsn - 1 : 1999);
      frameRows.end(fsn);
    }
    assertTrue(frameRows.find(10).isEmpty());
    for (int fsn = 2000; fsn < 3000; fsn++) {
      assertEquals(rows(fsn, fsn), frameRows.find(fsn).orElseThrow());
    }
  }

  @Test
  void theEntriesAreBounded() {
    for (int fsn = 0; fsn < 40_000; fsn++) {
      frameRows.begin(fsn, rows(fsn, fsn), -1);
      frameRows.end(fsn);
    }
    assertTrue(frameRows.find(0).isEmpty());
    assertEquals(rows(39_999, 39_999), frameRows.find(39_999).orElseThrow());
  }
}
