package org.questdbsf.spark.internals;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.catalyst.InternalRow;

/**
 * Sums up rows in one job, without the planning and the shuffle of an aggregate. Its tasks return
 * bytes, which Kryo knows, and which the driver's threads can read without the jar.
 */
public final class RowFold {
  /** Adds something to a sum, in place. */
  public interface Step<S, T> extends BiConsumer<S, T>, Serializable {}

  private RowFold() {}

  /** Adds the rows of each partition to a copy of {@code zero}, and then adds up those copies. */
  public static <S extends Serializable> S of(
      RDD<InternalRow> rows, S zero, Step<S, InternalRow> addRow, Step<S, S> addPart) {
    byte[] none = SerializationUtils.serialize(zero);
    byte[] sum =
        rows.toJavaRDD()
            .mapPartitions(part -> {
              S own = read(none, zero);
              part.forEachRemaining(row -> addRow.accept(own, row));
              return List.of(SerializationUtils.serialize(own)).iterator();
            })
            .fold(
                none,
                (one, other) -> {
                  S both = read(one, zero);
                  addPart.accept(both, read(other, zero));
                  return SerializationUtils.serialize(both);
                });
    return read(sum, zero);
  }

  /** A stream finds classes by its caller's loader, so this class must open it. */
  @SuppressWarnings("unchecked")
  private static <S> S read(byte[] bytes, S like) {
    try (var in = new ObjectInputStream(new ByteArrayInputStream(bytes))) {
      return (S) like.getClass().cast(in.readObject());
    } catch (IOException | ClassNotFoundException e) {
      throw new IllegalStateException("driver and executors run different versions", e);
    }
  }
}
