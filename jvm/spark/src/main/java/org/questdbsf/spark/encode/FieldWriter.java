package org.questdbsf.spark.encode;

import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * Writes one non-null field to its column. Created once per column and task, so an instance may
 * keep scratch space. Not thread-safe.
 */
@FunctionalInterface
interface FieldWriter {
  /**
   * Sets the column's value of the current row, or leaves it unset for null.
   *
   * @throws org.questdbsf.error.SfException VALUE_INVALID, if QuestDB cannot hold the value
   */
  void write(SpecializedGetters row, int ordinal, ColumnBuffer out);
}
