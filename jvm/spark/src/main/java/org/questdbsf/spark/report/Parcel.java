package org.questdbsf.spark.report;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.util.AbstractMap;
import java.util.ArrayList;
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

  /** The values of those objects that are parcels of this class. */
  public static <T> List<T> open(List<?> objects, Class<T> type) {
    List<T> values = new ArrayList<>();
    for (Object object : objects) {
      if (object instanceof Map.Entry<?, ?> parcel && type.getName().equals(parcel.getKey())) {
        try (var in = new ObjectInputStream(new ByteArrayInputStream((byte[]) parcel.getValue()))) {
          values.add(type.cast(in.readObject()));
        } catch (IOException | ClassNotFoundException e) {
          throw new IllegalStateException("driver and executors run different versions", e);
        }
      }
    }
    return values;
  }
}
