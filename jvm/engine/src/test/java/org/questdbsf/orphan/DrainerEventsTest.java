package org.questdbsf.orphan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

class DrainerEventsTest {
  @Test
  void aSlowListenerMissesOnlyProgress() throws Exception {
    List<String> heard = new CopyOnWriteArrayList<>();
    Semaphore turns = new Semaphore(0);
    DrainerEvents events =
        new DrainerEvents(event -> {
          turns.acquireUninterruptibly();
          heard.add(event.kind() + " " + event.ackedFsn() + "/" + event.publishedFsn());
        });
    events.started("slot", -1, 9);
    events.polled("slot", 2);
    assertFalse(events.awaitHandled(0));
    turns.release(100);
    for (long acked : List.of(4L, 4L)) {
      assertTrue(events.awaitHandled(30_000));
      events.polled("slot", acked);
    }
    events.failed("slot", new SfException(ErrorCode.TABLE_MISSING, "gone"), false);
    events.failed("slot", new SfException(ErrorCode.SLOT_REFUSED, "damaged"), true);
    assertTrue(events.awaitHandled(30_000));
    assertEquals(List.of("STARTED -1/9", "PROGRESS 4/9", "RETRYING 4/9", "FAILED -1/-1"), heard);
  }
}
