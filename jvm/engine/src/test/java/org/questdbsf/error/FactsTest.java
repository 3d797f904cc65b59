package org.questdbsf.error;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FactsTest {
  @Test
  void factsSurviveANewMessageAWrapperAndTheWayToTheDriver() throws Exception {
    AdvisedSettings advised = AdvisedSettings.of("nanos", "timestamp");
    SfException first =
        new SfException(ErrorCode.LIMIT_EXCEEDED, "a").with(Reason.OVER_ATOMIC_LIMIT).with(advised);
    var bytes = new ByteArrayOutputStream();
    try (var out = new ObjectOutputStream(bytes)) {
      out.writeObject(new SfException(first.code(), "c", first.restated("b")));
    }
    try (var in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
      SfException last = (SfException) in.readObject();
      assertTrue(last.has(Reason.OVER_ATOMIC_LIMIT));
      assertFalse(last.has(Reason.CANCELLED));
      assertEquals(Optional.of(advised), AdvisedSettings.in(last));
    }
  }

  @Test
  void aRuleAdvisesToLiftItUnlessAnotherFixComesFirst() {
    SfException error = Allowed.rejection(ErrorCode.VIEW_HISTORY_LOST, "No.", "To go on");
    assertEquals(
        Optional.of(AdvisedSettings.of("allow", "VIEW_HISTORY_LOST")), AdvisedSettings.in(error));
    AdvisedSettings safer = AdvisedSettings.allow(ErrorCode.VIEW_LEFT_STALE);
    assertEquals(Optional.of(safer), AdvisedSettings.in(error.with(safer)));
  }

  @Test
  void wordingAdvisesNothing() {
    var error = new SfException(ErrorCode.QUERY_FAILED, "Invalid column: set allow=ROWS_MERGED");
    assertEquals(Optional.empty(), AdvisedSettings.in(error));
  }
}
