package org.questdbsf.admission;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** A row's designated time is before its table's {@link RetentionFloor}. */
public final class TooOld extends SfException {
  private static final long serialVersionUID = 1L;

  public TooOld(String fault) {
    super(ErrorCode.VALUE_INVALID, fault);
  }
}
