package org.questdbsf.exact;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.metadata.TimeSpan;

class OpenGroupsTest {
  @ParameterizedTest
  @CsvSource({"0, 9, 0", "0, 10, 1", "20, 29, 1", "20, 30, 2", "40, 49, 2", "9, 0, 2"})
  void aGroupCommitsBeforeThoseThatAreWhollyNewer(long oldest, long newest, int place) {
    List<TimeSpan> open = List.of(new TimeSpan(10, 19), new TimeSpan(30, 39));
    assertEquals(place, OpenGroups.placeAmong(open, new TimeSpan(oldest, newest)));
  }
}
