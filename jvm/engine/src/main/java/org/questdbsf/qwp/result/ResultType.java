package org.questdbsf.qwp.result;

import org.questdbsf.qwp.QwpType;

/**
 * What a column of a result must be.
 *
 * @param type the type on the wire
 * @param parameter bits of a geohash, scale of a decimal, dimensions of an array, else 0
 */
public record ResultType(QwpType type, int parameter) {
  /** A TIMESTAMP or a TIMESTAMP_NS, for a column that is read only for its order. */
  public static final ResultType ANY_TIMESTAMP = new ResultType(QwpType.TIMESTAMP, -1);

  boolean accepts(QwpType found) {
    return found == type || (equals(ANY_TIMESTAMP) && found == QwpType.TIMESTAMP_NANOS);
  }
}
