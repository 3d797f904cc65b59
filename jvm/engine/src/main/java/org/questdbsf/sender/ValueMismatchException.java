package org.questdbsf.sender;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * Thrown when a value is valid in its own type, but the table's column cannot store it. Either may
 * be at fault, so Python raises an error that is both a DataError and a TableError.
 */
public final class ValueMismatchException extends SfException {
  private static final long serialVersionUID = 1L;

  ValueMismatchException(String message) {
    super(ErrorCode.VALUE_INVALID, message);
  }
}
