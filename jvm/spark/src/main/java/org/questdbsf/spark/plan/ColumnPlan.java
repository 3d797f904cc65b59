package org.questdbsf.spark.plan;

import java.io.Serializable;
import org.apache.spark.sql.types.DataType;
import org.questdbsf.qwp.QwpType;

/**
 * How one column of the rows is written.
 *
 * @param ordinal its index in the row
 * @param name its name in QuestDB
 * @param source its type in Spark
 * @param target its type in QuestDB
 */
public record ColumnPlan(int ordinal, String name, DataType source, QuestDbType target)
    implements Serializable {

  /** Whether a Long is written as a time, in the unit of {@code timestamp_unit}. */
  boolean isNumberAsTime() {
    return SparkType.of(source) == SparkType.LONG
        && (target.type() == QwpType.TIMESTAMP
            || target.type() == QwpType.TIMESTAMP_NANOS
            || target.type() == QwpType.DATE);
  }
}
