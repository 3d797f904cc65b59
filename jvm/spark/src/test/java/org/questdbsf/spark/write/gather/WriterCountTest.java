package org.questdbsf.spark.write.gather;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WriterCountTest {
  private final WriterCount count = new WriterCount();

  @ParameterizedTest
  @CsvSource({
    "200, 2000, 2, 1",
    "200, 50000, 400, 2",
    "200, 50000, 1, 1",
    "32, 400000, 2, 2",
    "200, 4000000, 400, 16",
    "200, 4000000, 8, 8",
    "200, 9000000, 400, 0",
    "15, 150, 2, 0",
    "2, 400000, 2, 0",
    "0, 0, 2, 0"
  })
  void onlyManySmallTasksGetFewerWriters(int tasks, long rows, int cores, int writers) {
    count.add(new TaskShape(tasks, rows), cores);
    assertEquals(writers, count.next(() -> false));
  }

  @ParameterizedTest
  @CsvSource({"2000, 2, 1", "50000, 400, 1", "1000000, 400, 1", "1000001, 400, 0", "4000000, 4, 1"})
  void tasksWhoseOrderMattersGetOneWriterOrNoShuffle(long rows, int cores, int writers) {
    count.add(new TaskShape(200, rows), cores);
    assertEquals(writers, count.next(() -> true));
  }

  @Test
  void theChoiceOutlastsEmptyBatchesAndAFewOfOtherShapes() {
    count.add(new TaskShape(200, 2000), 2);
    for (int i = 1; i < WriterCount.REMEMBERED; i++) {
      count.add(new TaskShape(0, 0), 2);
      count.add(new TaskShape(3, 3), 2);
    }
    assertEquals(1, count.next(() -> false));
    count.add(new TaskShape(3, 3), 2);
    assertEquals(0, count.next(() -> false));
  }

  @Test
  void aBacklogEndsTheShuffleAtOnce() {
    count.add(new TaskShape(32, 2000), 64);
    count.add(new TaskShape(32, 50_000_000), 64);
    assertEquals(0, count.next(() -> false));
  }
}
