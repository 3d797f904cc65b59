package org.questdbsf.ack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.Seeds;

/** Tests the mapping of wire sequences to frames and their sizes. */
class InFlightTest {
  @Test
  void sequencesAndFrames() {
    InFlight flight = new InFlight();
    flight.begin(100);
    assertTrue(flight.fresh());
    flight.sentDictionary();
    flight.sentDictionary();
    assertTrue(flight.fresh());
    assertFalse(flight.sent(100));
    flight.sentFrame(1000);
    flight.sentFrame(10);
    assertEquals(102, flight.nextFsn());
    assertEquals(100, flight.fsnOf(2));
    assertEquals(101, flight.fsnOf(3));
    assertEquals(99, flight.fsnOf(1), "a dictionary message is below the first frame");
    assertTrue(flight.isDictionary(1));
    assertFalse(flight.isDictionary(2));
    assertEquals(0, flight.releaseBytes(99));
    assertEquals(1000, flight.releaseBytes(100));
    assertEquals(0, flight.releaseBytes(100), "counted once");
    assertEquals(10, flight.releaseBytes(999), "only what was sent");
    flight.skipTo(110);
    flight.sentFrame(1);
    assertEquals(110, flight.fsnOf(4));
    assertTrue(flight.fsnOf(3) < 110);
  }

  @Test
  void sizesOfFramesAreAddedUpWhicheverWayTheyWereSent() {
    long seed = Seeds.SEED;
    Random random = new Random(seed);
    InFlight flight = new InFlight();
    TreeMap<Long, Integer> sent = new TreeMap<>();
    long settled = -1;
    flight.begin(0);
    for (int step = 0; step < 20_000; step++) {
      int what = random.nextInt(1000);
      if (what == 0) {
        flight.begin(settled + 1);
        sent.clear();
      } else if (what < 520) {
        int bytes = random.nextInt(1, 5000);
        sent.put(flight.nextFsn(), bytes);
        flight.sentFrame(bytes);
      } else if (!sent.isEmpty() && what < 600) {
        settled = sent.firstKey() + random.nextInt(sent.size());
        var done = sent.headMap(settled, true);
        long bytes = done.values().stream().mapToLong(Integer::longValue).sum();
        assertEquals(bytes, flight.releaseBytes(settled), "seed " + seed);
        done.clear();
      }
    }
  }
}
