package org.questdbsf.message;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** The fault of one field of a message. It stands in a row in place of the value. */
public final class FieldFault extends SfException {
  private static final long serialVersionUID = 1L;

  private final String field;

  FieldFault(String field, String fault) {
    this(ErrorCode.VALUE_INVALID, field, fault);
  }

  FieldFault(ErrorCode code, String field, String fault) {
    super(code, fault);
    this.field = field;
  }

  /** The path of the field in the message. */
  public String field() {
    return field;
  }
}
