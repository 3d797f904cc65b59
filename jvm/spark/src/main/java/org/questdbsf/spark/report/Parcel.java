package org.questdbsf.spark.report;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.util.AbstractMap;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * Wraps an object in classes of the JDK, because the threads that receive a task's result may not
 * see the jar.
 */
public final class Parcel {
  private Parcel() {}

  /** Serializes a value, and labels it with its class. */
  public static Object of(Object value) {
    ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(buffer)) {
      out.writeObject(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // cannot happen in memory
    }
    return new AbstractMap.SimpleImmutableEntry<>(value.getClass().getName(), buffer.toByteArray());
  }

  /** Serializes a value as one line, which a task can return whatever Spark's serializer is. */
  public static String line(Object value) {
    byte[] bytes = (byte[]) ((Map.Entry<?, ?>) of(value)).getValue();
    return Base64.getEncoder().encodeToString(bytes) + "\n";
  }

  /** The values of such lines. */
  public static <T> List<T> openLines(String lines, Class<T> type) {
    return open(
        lines
            .lines()
            .map(one -> Map.entry(type.getName(), Base64.getDecoder().decode(one)))
            .toList(),
        type);
  }

  /** The values of those objects that are parcels of this class, in their order. */
  public static <T> List<T> open(List<?> objects, Class<T> type) {
    return objects.parallelStream() // a commit waits for the parcels of all its tasks
        .filter(object ->
            object instanceof Map.Entry<?, ?> parcel && type.getName().equals(parcel.getKey()))
        .map(parcel -> type.cast(read((byte[]) ((Map.Entry<?, ?>) parcel).getValue())))
        .toList();
  }

  private static Object read(byte[] bytes) {
    try (var in = new ObjectInputStream(new ByteArrayInputStream(bytes))) {
      return in.readObject();
    } catch (IOException | ClassNotFoundException e) {
      throw new IllegalStateException("driver and executors run different versions", e);
    }
  }
}
