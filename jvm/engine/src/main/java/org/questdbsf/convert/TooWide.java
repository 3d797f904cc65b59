package org.questdbsf.convert;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** A number does not fit its column, but would fit a wider type of the same kind. */
public final class TooWide extends SfException {
  private static final long serialVersionUID = 1L;

  private final ColumnType wider;

  TooWide(String fault, ColumnType wider) {
    super(ErrorCode.VALUE_INVALID, fault);
    this.wider = wider;
  }

  /** A type that holds this value and all that the column holds now. */
  public ColumnType wider() {
    return wider;
  }
}
