package org.questdbsf.reject;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how often disconnects without an answer are reported. */
class UnansweredDisconnectsTest {
  @Test
  void reportsAreDueAtDoublingIntervals() {
    UnansweredDisconnects unanswered = new UnansweredDisconnects();
    List<Integer> told = new ArrayList<>();
    for (int n = 1; n <= 100; n++) {
      assertEquals(n, unanswered.ended(7, 0));
      if (unanswered.isReportDue()) {
        told.add(n);
      }
    }
    assertEquals(List.of(5, 10, 20, 40, 80), told);
    assertEquals(1, unanswered.ended(8, 0), "another frame starts afresh");
    assertFalse(unanswered.isReportDue());
  }
}
