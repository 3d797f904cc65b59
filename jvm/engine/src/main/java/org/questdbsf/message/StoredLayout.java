package org.questdbsf.message;

import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Reads the stored form of a layout, which a user may have edited. */
final class StoredLayout {
  private StoredLayout() {}

  /** Throws IllegalArgumentException if the part is missing or of another type. */
  static <T> T part(Object object, String key, Class<T> type) {
    if (object instanceof Map<?, ?> map && type.isInstance(map.get(key))) {
      return type.cast(map.get(key));
    }
    throw new IllegalArgumentException("\"json\" lacks a valid \"" + key + "\"");
  }

  static boolean has(Object object, String key) {
    return object instanceof Map<?, ?> map && map.get(key) != null;
  }

  static <T> List<T> list(Object object, String key, Function<Object, T> element) {
    List<?> list = part(object, key, List.class);
    return list.stream().map(element).toList();
  }
}
