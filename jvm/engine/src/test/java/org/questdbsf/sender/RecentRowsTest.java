package org.questdbsf.sender;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RecentRowsTest {
  /** The hashes share few buckets, and the lookups pause for longer than the ring lasts. */
  @Test
  void aLookupFindsTheLastRowUntilTheRingDropsIt() {
    RecentRows recent = new RecentRows();
    Map<Long, Long> last = new HashMap<>();
    Random random = new Random(1);
    for (long row = 1; row <= 5L * RecentRows.MOST; row++) {
      long hash = (long) random.nextInt(8) << 32 | random.nextInt(10_000);
      if (row < 2L * RecentRows.MOST || row > 4L * RecentRows.MOST) {
        long earlier = last.getOrDefault(hash, 0L);
        assertEquals(row - earlier <= RecentRows.MOST ? earlier : 0, recent.columnsOf(hash));
      }
      recent.add(hash, row);
      last.put(hash, row);
    }
  }
}
