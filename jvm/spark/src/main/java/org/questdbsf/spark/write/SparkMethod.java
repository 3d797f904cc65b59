package org.questdbsf.spark.write;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;

/** A method of Spark whose signature has Scala's types, or differs between versions. */
public record SparkMethod(Object target, Method method) {
  /** Finds a public method by its name and its number of parameters. */
  public static Optional<SparkMethod> find(Object target, String name, int parameters) {
    return Stream.of(target.getClass().getMethods())
        .filter(method -> method.getName().equals(name))
        .filter(method -> method.getParameterCount() == parameters)
        .findAny()
        .map(method -> new SparkMethod(target, method));
  }

  /** Calls the method on its target. */
  public Object call(Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(e.getCause());
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
