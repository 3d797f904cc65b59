package org.questdbsf.admission;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.Endpoint;

/** Checks a table before it is created, so that no write creates a table that it then refuses. */
public final class NewTableCheck {
  private NewTableCheck() {}

  /** Refuses a spec whose own CREATE statement would not meet its requirements. */
  public static void verify(Endpoint endpoint, TableSpec spec) throws AdmissionDenied {
    String keys = spec.dedupKeys().isEmpty() ? "none" : String.join(", ", spec.dedupKeys());
    String problem;
    if (spec.hasConstantTime() && !spec.declaresKeys()) {
      problem = "timestamp=none needs dedup_keys; set it to the columns that identify a row";
    } else if (!spec.updateKeys().isEmpty()
        && !TableCompatibility.sameNames(spec.updateKeys(), spec.dedupKeys())) {
      problem =
          ("its dedup keys would be %s and update_keys are %s; set only one of dedup_keys and"
                  + " update_keys, to columns of the rows")
              .formatted(keys, String.join(", ", spec.updateKeys()));
    } else if (spec.requireDedup() && spec.dedupKeys().isEmpty()) {
      problem = "it would have no DEDUP keys and require_dedup is on; set dedup_keys";
    } else {
      return;
    }
    throw AdmissionDenied.of(
        true, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), "is not created: " + problem, null);
  }
}
