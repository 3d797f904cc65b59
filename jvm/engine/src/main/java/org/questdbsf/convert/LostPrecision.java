package org.questdbsf.convert;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** A time has digits that its column cannot hold. */
public final class LostPrecision extends SfException {
  private static final long serialVersionUID = 1L;

  LostPrecision(String fault) {
    super(ErrorCode.VALUE_INVALID, fault);
  }
}
