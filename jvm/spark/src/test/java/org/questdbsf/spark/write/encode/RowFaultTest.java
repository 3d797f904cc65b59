package org.questdbsf.spark.write.encode;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.admission.TooOld;
import org.questdbsf.error.SfException;

/** Whether a row has expired does not depend on the words of its fault. */
class RowFaultTest {
  private static RowFault faultOf(SfException cause) {
    return new RowFault(cause.code(), "t", "ts", cause.fault(), cause);
  }

  @Test
  void aRewordedFaultIsStillOfAnOldRow() {
    assertTrue(faultOf(new TooOld("old")).reworded("other words").isTooOld());
  }

  @Test
  void aBadValueThatQuotesTheReasonIsNoOldRow() {
    assertFalse(faultOf(FieldWriters.invalid(RetentionFloor.reason(1, 2))).isTooOld());
  }
}
