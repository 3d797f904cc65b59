package org.questdbsf.spark.write;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.write.rowid.RandomColumns;

/**
 * The distribution and order that {@code exactly_once} or {@code version_column} has asked of
 * Spark.
 *
 * @param keys the columns whose equal values must meet in one task, each as a path of ordinals
 * @param parallelism the number of tasks, unless {@code TinyTasks} has chosen fewer
 */
public record Arrangement(List<List<Integer>> keys, int parallelism, RandomColumns random)
    implements Serializable {
  static List<Integer> ordinalsOf(NamedReference column, StructType frame) {
    List<Integer> path = new ArrayList<>();
    DataType type = frame;
    for (String name : column.fieldNames()) {
      StructType holder = (StructType) type;
      int ordinal = holder.fieldIndex(name);
      path.add(ordinal);
      type = holder.fields()[ordinal].dataType();
    }
    return path;
  }
}
