package org.questdbsf.spark.write.lane;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds leaks without the garbage collector, which would stop the threads that a test waits for. It
 * follows arrays, the product's objects and lambdas, and Java's collections and timers. It does not
 * follow threads, static fields or weak references.
 */
public final class Reachable {
  private Reachable() {}

  /** The objects of a type that a root holds, directly or through others. */
  public static <T> Set<T> from(Object root, Class<T> type) {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<Object> unvisited = new ArrayDeque<>(List.of(root));
    while (!unvisited.isEmpty()) {
      for (Object held : heldBy(unvisited.remove())) {
        if (held != null && seen.add(held)) {
          unvisited.add(held);
        }
      }
    }
    return seen.stream().filter(type::isInstance).map(type::cast).collect(Collectors.toSet());
  }

  private static List<Object> heldBy(Object holder) {
    if (holder instanceof Object[] elements) {
      return Arrays.asList(elements);
    }
    List<Object> held = new ArrayList<>();
    for (Class<?> type = holder.getClass(); isFollowed(type); type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        boolean isLink = !field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers());
        if (isLink && field.trySetAccessible()) {
          held.add(read(field, holder));
        }
      }
    }
    return held;
  }

  private static boolean isFollowed(Class<?> type) {
    return type.getName().startsWith("org.questdbsf.") || type.getName().startsWith("java.util.");
  }

  private static Object read(Field field, Object holder) {
    try {
      return field.get(holder);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
