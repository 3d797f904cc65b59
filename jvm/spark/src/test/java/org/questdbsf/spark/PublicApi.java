package org.questdbsf.spark;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.Internal;
import org.questdbsf.Stable;
import org.questdbsf.sender.Sender;

/**
 * Writes {@code docs/api.txt}: the types marked {@link Stable}, without the members that are
 * internal or name other types of this library.
 */
final class PublicApi {
  /** All classes of the engine and the sink. */
  static final JavaClasses LIBRARY = ProductClasses.ofModules(Sender.class, SfPlugin.class);

  private static final List<Class<?>> CLASSES =
      LIBRARY.stream()
          .filter(c -> c.isAnnotatedWith(Stable.class))
          .sorted(Comparator.comparing(JavaClass::getName))
          .<Class<?>>map(JavaClass::reflect)
          .toList();

  /** Matches the name of an internal type. */
  private static final Pattern OTHERS =
      Pattern.compile(
          CLASSES.stream()
              .map(c -> Pattern.quote(c.getName()) + "(?![\\w$])")
              .collect(Collectors.joining("|", "\\b(?!", ")org\\.questdbsf\\.")));

  private PublicApi() {}

  /** One line a class, then one for each member. */
  static String text() {
    return CLASSES.stream()
        .map(c -> "\n" + heading(c) + members(c))
        .collect(
            Collectors.joining(
                "",
                "# What Java programs may rely on, made from the code by `make reference`.\n",
                ""));
  }

  private static String heading(Class<?> c) {
    String interfaces =
        Arrays.stream(c.getGenericInterfaces())
            .map(type -> " : " + type.getTypeName())
            .sorted()
            .collect(Collectors.joining());
    String parent = c.isInterface() ? "" : " : " + c.getGenericSuperclass().getTypeName();
    return c.toGenericString()
        + (parent.equals(" : java.lang.Object") ? "" : parent)
        + interfaces
        + "\n";
  }

  private static String members(Class<?> c) {
    return Stream.of(
            Arrays.stream(c.getDeclaredConstructors())
                .filter(made -> isCovered(made) && !c.isRecord()) // records grow
                .map(Constructor::toGenericString),
            Arrays.stream(c.getDeclaredMethods())
                .filter(PublicApi::isCovered)
                .map(Method::toGenericString),
            Arrays.stream(c.getDeclaredFields())
                .filter(PublicApi::isCovered)
                .map(Field::toGenericString))
        .flatMap(lines -> lines)
        .filter(line -> !OTHERS.matcher(line).find())
        .map(line -> "  " + line.replace("java.lang.", "").replace("synchronized ", "") + "\n")
        .sorted()
        .collect(Collectors.joining());
  }

  private static <M extends Member & AnnotatedElement> boolean isCovered(M member) {
    List<String> only = List.of(member.getDeclaringClass().getAnnotation(Stable.class).only());
    return !member.isSynthetic()
        && Modifier.isPublic(member.getModifiers())
        && !member.isAnnotationPresent(Internal.class)
        && (only.isEmpty() || only.contains(member.getName()));
  }
}
