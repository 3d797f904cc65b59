package org.questdbsf.spark;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.DeliveryParts;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.sender.Row;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.spark.driver.SfEventHandler;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.SenderErrorHandler;
import org.questdbsf.status.SenderState;

/**
 * The stable Java API, as listed in {@code docs/api.txt}. Other classes are public only for use by
 * other rooms. They may change at any time, as may members that refer to them.
 */
final class PublicApi {
  private static final List<Class<?>> CLASSES =
      List.of(
          Sender.class,
          SenderBuilder.class,
          DeliveryParts.class,
          SenderConfig.class,
          Row.class,
          SenderState.class,
          SenderState.Kind.class,
          SenderCounters.class,
          SenderErrorHandler.class,
          SenderError.class,
          Category.class,
          SfException.class,
          ErrorCode.class,
          BuildInfo.class,
          QuestDbSfProvider.class,
          SfPlugin.class,
          SfHandlers.class,
          SfEventHandler.class,
          SfRegistration.class,
          SfEvent.class,
          SfEvent.Kind.class,
          SfErrorEvent.class);

  /** A class of ours that is not in the list: what names it is for other rooms. */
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
                .filter(made -> visible(made) && !c.isRecord()) // records grow
                .map(Constructor::toGenericString),
            Arrays.stream(c.getDeclaredMethods())
                .filter(PublicApi::visible)
                .map(Method::toGenericString),
            Arrays.stream(c.getDeclaredFields())
                .filter(PublicApi::visible)
                .map(Field::toGenericString))
        .flatMap(lines -> lines)
        .filter(line -> !OTHERS.matcher(line).find())
        .map(line -> "  " + line.replace("java.lang.", "").replace("synchronized ", "") + "\n")
        .sorted()
        .collect(Collectors.joining());
  }

  private static boolean visible(Member member) {
    return !member.isSynthetic() && Modifier.isPublic(member.getModifiers());
  }
}
