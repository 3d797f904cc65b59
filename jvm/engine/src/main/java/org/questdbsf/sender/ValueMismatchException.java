package org.questdbsf.sender;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * A value is valid in its own type, but the table's column does not take it. Either of them may be
 * at fault, so Python raises an error of both families.
 */
public final class ValueMismatchException extends SfException {
  private static final long serialVersionUID = 1L;

  ValueMismatchException(String message) {
    super(ErrorCode.VALUE_INVALID, message);
  }
}
