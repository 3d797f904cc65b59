package org.questdbsf.spark.internals;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.BoundReference;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.GetStructField;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.catalyst.expressions.XxHash64;
import org.apache.spark.sql.catalyst.plans.physical.HashPartitioning;
import org.apache.spark.sql.catalyst.plans.physical.HashPartitioning$;
import org.apache.spark.sql.types.StructType;
import scala.Option;

/** Hashes the keys of a shuffle with Spark's own functions. Each function serves one thread. */
public final class ShuffleKeys {
  private final Object keys;

  /** Takes each key as the ordinals that lead to its column or nested field. */
  public ShuffleKeys(StructType frame, List<List<Integer>> paths) {
    List<Expression> bound = new ArrayList<>();
    for (List<Integer> path : paths) {
      int column = path.get(0);
      Expression key = new BoundReference(column, frame.fields()[column].dataType(), true);
      for (int field : path.subList(1, path.size())) {
        key = new GetStructField(key, field, Option.empty());
      }
      bound.add(key);
    }
    this.keys = Scala.sequence(bound);
  }

  /** Gives the partition to which Spark's shuffle sends a row. */
  public ToIntFunction<InternalRow> partitionAmong(int partitions)
      throws ReflectiveOperationException {
    if (partitions == 1) {
      return row -> 0;
    }
    var shuffle =
        (HashPartitioning) Scala.call(HashPartitioning$.MODULE$, "apply", keys, partitions);
    UnsafeProjection compiled = UnsafeProjection.create(shuffle.partitionIdExpression());
    return row -> compiled.apply(row).getInt(0);
  }

  /** Gives a hash that is wide enough to stand for a row's keys. */
  public ToLongFunction<InternalRow> wideHash() throws ReflectiveOperationException {
    UnsafeProjection compiled = UnsafeProjection.create(Scala.construct(XxHash64.class, keys));
    return row -> compiled.apply(row).getLong(0);
  }
}
