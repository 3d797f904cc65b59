package org.questdbsf.spark.sim;

import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.spark.monitor.state.DriverState;

/** Counts the objects that a driver's state holds, whichever field holds them. */
final class Footprint {
  private Footprint() {}

  static long of(DriverState state) {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<Object> open = new ArrayDeque<>(List.of(state));
    while (!open.isEmpty()) {
      for (Object part : partsOf(open.remove())) {
        if (part != null && seen.add(part)) {
          open.add(part);
        }
      }
    }
    return seen.size();
  }

  private static List<Object> partsOf(Object whole) {
    List<Object> parts = new ArrayList<>();
    if (whole instanceof Collection<?> elements) {
      parts.addAll(elements);
    } else if (whole instanceof Map<?, ?> map) {
      parts.addAll(map.keySet());
      parts.addAll(map.values());
    } else if (whole.getClass().getPackageName().equals(DriverState.class.getPackageName())) {
      for (Field field : whole.getClass().getDeclaredFields()) {
        try {
          field.setAccessible(true);
          parts.add(field.getType().isPrimitive() ? null : field.get(whole));
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
    return parts;
  }
}
