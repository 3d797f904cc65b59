package org.questdbsf.slot.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemoryStorageTest {
  private static Set<Object> arrays(List<Segment> segments) {
    return segments.stream().map(segment -> segment.bytes().array()).collect(Collectors.toSet());
  }

  @Test
  void eachArrayOfABurstServesOneSegmentOfTheNext() {
    MemoryStorage storage = new MemoryStorage(4096);
    List<Segment> burst = Stream.generate(storage::create).limit(3).toList();
    Set<Object> used = arrays(burst);
    burst.forEach(storage::remove);
    assertEquals(used, arrays(Stream.generate(storage::create).limit(3).toList()));
    assertFalse(used.contains(storage.create().bytes().array()));
  }
}
