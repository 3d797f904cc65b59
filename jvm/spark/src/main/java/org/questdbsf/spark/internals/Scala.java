package org.questdbsf.spark.internals;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import scala.Product;

/** Bridges the differences between Scala 2.12 and 2.13, whose sequences are different classes. */
public final class Scala {
  private Scala() {}

  /** Copies any collection of Scala. */
  public static <T> List<T> list(Object collection, Class<T> element) {
    List<T> items = new ArrayList<>();
    for (var each = ((scala.collection.Iterable<?>) collection).iterator(); each.hasNext(); ) {
      items.add(element.cast(each.next()));
    }
    return items;
  }

  /** Copies a list into one of Scala's, which is a sequence in both versions. */
  public static Object sequence(List<?> items) {
    scala.collection.immutable.List<Object> all = scala.collection.immutable.List$.MODULE$.empty();
    for (int i = items.size() - 1; i >= 0; i--) {
      all = all.$colon$colon(items.get(i));
    }
    return all;
  }

  public static Object emptyMap() {
    return Plans.call(scala.collection.immutable.Map$.MODULE$, "empty");
  }

  /** The arguments of a case class, such as a node of a plan. */
  public static Stream<Object> arguments(Object node) {
    Product product = (Product) node;
    return IntStream.range(0, product.productArity()).mapToObj(product::productElement);
  }

  /** Calls a public method that cannot be linked: it names a sequence, or its class has moved. */
  public static Object call(Object target, String name, Object... arguments)
      throws ReflectiveOperationException {
    for (Method method : target.getClass().getMethods()) {
      if (method.getName().equals(name) && method.getParameterCount() == arguments.length) {
        try {
          return method.invoke(target, arguments);
        } catch (IllegalArgumentException ignored) {
          // Another overload may take these types.
        }
      }
    }
    throw new NoSuchMethodException(target.getClass().getName() + "." + name);
  }

  /** Finds a private method. Scala prefixes its name in a release whose inner classes call it. */
  static Method privateMethod(Class<?> type, String name, Class<?>... parameters)
      throws NoSuchMethodException {
    Method method;
    try {
      method = type.getDeclaredMethod(name, parameters);
    } catch (NoSuchMethodException e) {
      method = type.getDeclaredMethod(type.getName().replace('.', '$') + "$$" + name, parameters);
    }
    method.setAccessible(true);
    return method;
  }

  /** Reads a private field, which may be that of a superclass. */
  public static Object field(Object target, String name) throws ReflectiveOperationException {
    return declared(target, name).get(target);
  }

  /** Changes a private field. */
  public static void setField(Object target, String name, Object value)
      throws ReflectiveOperationException {
    declared(target, name).set(target, value);
  }

  private static Field declared(Object target, String name) throws NoSuchFieldException {
    Field field =
        Stream.<Class<?>>iterate(target.getClass(), type -> type != null, Class::getSuperclass)
            .flatMap(type -> Stream.of(type.getDeclaredFields()))
            .filter(declared -> declared.getName().equals(name))
            .findFirst()
            .orElseThrow(() -> new NoSuchFieldException(name));
    field.setAccessible(true);
    return field;
  }

  /** Whether an object has a public method that only some releases or classes have. */
  public static boolean has(Object target, String name) {
    return Stream.of(target.getClass().getMethods()).anyMatch(one -> one.getName().equals(name));
  }

  /** Calls the public constructor that takes these arguments. A vendor may have added others. */
  public static <T> T construct(Class<T> type, Object... arguments)
      throws ReflectiveOperationException {
    for (Constructor<?> constructor : type.getConstructors()) {
      Class<?>[] types = constructor.getParameterTypes();
      if (types.length == arguments.length
          && IntStream.range(0, types.length).allMatch(i -> types[i].isInstance(arguments[i]))) {
        return type.cast(constructor.newInstance(arguments));
      }
    }
    throw new NoSuchMethodException(type.getName() + ".<init>");
  }

  /** Copies a map of Scala's whose keys and values are texts. */
  public static Map<String, String> texts(Object map) {
    Map<String, String> copy = new HashMap<>();
    for (Product pair : list(map, Product.class)) {
      copy.put((String) pair.productElement(0), (String) pair.productElement(1));
    }
    return copy;
  }
}
