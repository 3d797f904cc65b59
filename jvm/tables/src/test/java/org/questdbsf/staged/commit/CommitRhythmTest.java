package org.questdbsf.staged.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.runtime.OwnCommits.Period;

/** How long a rewrite waits for a feed. All times are in seconds before now. */
class CommitRhythmTest {
  private static long millis(String seconds) {
    return Long.parseLong(seconds) * 1000;
  }

  private static Stream<String> words(String text) {
    return text == null ? Stream.empty() : Stream.of(text.split(" "));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "no commit, , , 0",
    "two loads, 1 11, , 0",
    "a fast feed, 0 1 2 3 4, , 0",
    "a slow feed, 1 6 11, , 6",
    "several commits in each batch, 1 2 11 12 31 32, , 20",
    "a feed that has stopped, 8 13 18, , 0",
    "a feed of minutes, 0 61 120, , 60",
    "loads that are minutes apart, 1 101 201, , 0",
    "this application alone, 1 6 11 16, 2-1 7-6 12-11 17-16, 0",
    "its stream that has stopped, 1 6 11 16, 20-1, 0",
    "loads between its deletes, 1 4 7 10 13 16 19, 5-4 11-10 17-16, 0",
    "a feed beside its long append, 0 5 10 15 20 25 30, 12-0, 7",
    "its append after a feed has stopped, 0 30 35 40, 1-0, 0"
  })
  void onlyALiveFeedOfOthersIsAwaited(String name, String ages, String own, String due) {
    List<Period> periods =
        words(own)
            .map(period -> period.split("-", -1))
            .map(ends -> new Period(millis(ends[0]), millis(ends[1])))
            .toList();
    var rhythm = new CommitRhythm(words(ages).map(CommitRhythmTest::millis).toList(), periods);
    assertEquals(millis(due), rhythm.feedDueMillis(), name);
  }
}
