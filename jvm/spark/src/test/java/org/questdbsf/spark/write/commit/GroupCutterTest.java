package org.questdbsf.spark.write.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.spark.write.lane.HeldFrame;

/** Each frame has one row, and a group has at most three. */
class GroupCutterTest {
  private static List<HeldFrame> task(long... times) {
    var size = new HeldFrame.Size(1, 0, 1, 0);
    return LongStream.of(times)
        .mapToObj(time -> new HeldFrame(null, new TimeSpan(time, time), size, null, 0))
        .toList();
  }

  private static String groups(GroupCutter cutter, boolean hasAllRows) {
    List<List<Long>> groups = new ArrayList<>();
    for (var group = cutter.next(4, hasAllRows);
        !group.isEmpty();
        group = cutter.next(4, hasAllRows)) {
      groups.add(group.stream().map(frame -> frame.times().oldestMicros()).toList());
    }
    return groups.toString();
  }

  @Test
  void overlappingTasksAreInterleaved() {
    GroupCutter cutter = new GroupCutter(1);
    cutter.add(List.of(task(2, 4, 6), task(1, 3, 5)));
    assertEquals("[[1, 2, 3], [4, 5, 6]]", groups(cutter, true));
  }

  @Test
  void theFramesOfATaskKeepTheirOrder() {
    GroupCutter cutter = new GroupCutter(0);
    cutter.add(List.of(task(5, 1, 6)));
    cutter.add(List.of(task(2, 3, 7)));
    assertEquals("[[2, 3, 5], [1, 6, 7]]", groups(cutter, true));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"1 | [[1, 2], [8]]", "0 | [[1, 2, 8]]"})
  void aSpareGroupKeepsAnotherFromSpanningAnEarlierOne(int spare, String rest) {
    GroupCutter cutter = new GroupCutter(spare);
    cutter.add(List.of(task(5, 6, 7, 8)));
    assertEquals("[[5, 6, 7]]", groups(cutter, false));
    cutter.add(List.of(task(1, 2)));
    assertEquals(rest, groups(cutter, true));
    cutter.rewind();
    assertEquals("[[5, 6, 7], " + rest.substring(1), groups(cutter, true));
  }
}
