package org.questdbsf.spark.internals.ui;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.ui.SparkUI;
import org.apache.spark.ui.SparkUITab;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import scala.Function0;
import scala.Function1;
import scala.runtime.AbstractFunction0;
import scala.runtime.AbstractFunction1;
import scala.xml.Unparsed;

/**
 * A tab in Spark's UI. Its handlers are made by Spark, so they get the UI's filters and ACLs.
 *
 * <p>Spark 3.5 has {@code javax} requests and Spark 4 has {@code jakarta} ones, so a subclass of
 * {@code WebUIPage} would have to link both. The handlers take functions instead, whose types are
 * erased, and only pass the request on.
 */
public final class SparkTab extends SparkUITab {
  /** A text that is served below the tab's own path. */
  public record Resource(String path, String contentType, Supplier<String> text) {}

  private final String title;

  private SparkTab(SparkUI ui, String path, String title) {
    super(ui, path);
    this.title = title;
  }

  /**
   * Adds a tab. Call it within {@link Hook#UI}, because even loading this class may fail.
   *
   * @param body the HTML inside Spark's frame, which is not escaped
   * @return false if the application has no UI
   */
  public static boolean attach(
      SparkContext context,
      String path,
      String title,
      Supplier<String> body,
      List<Resource> resources)
      throws ReflectiveOperationException {
    if (context.ui().isEmpty()) {
      return false;
    }
    SparkUI ui = context.ui().get();
    SparkTab tab = new SparkTab(ui, path, title);
    Method frame = frame(); // fails before anything is attached
    serve(ui, "/" + path, "text/html", request -> tab.page(frame, request, body.get()));
    for (Resource one : resources) {
      serve(ui, "/" + path + "/" + one.path, one.contentType, request -> one.text.get());
    }
    ui.attachTab(tab);
    return true;
  }

  @Override
  public String name() {
    return title;
  }

  private static Object module(String name) throws ReflectiveOperationException {
    return Class.forName(name + "$").getField("MODULE$").get(null);
  }

  private static Method frame() throws ReflectiveOperationException {
    return Arrays.stream(module("org.apache.spark.ui.UIUtils").getClass().getMethods())
        .filter(method -> method.getName().equals("headerSparkPage"))
        .findAny()
        .orElseThrow(() -> new NoSuchMethodException("UIUtils.headerSparkPage"));
  }

  /** Releases of Spark differ in the frame's later parameters, so these get their defaults. */
  private String page(Method frame, Object request, String body) {
    try {
      Object utilities = module("org.apache.spark.ui.UIUtils");
      Function0<Object> content =
          new AbstractFunction0<>() {
            @Override
            public Object apply() {
              return new Unparsed(body);
            }
          };
      Object[] given = {request, title, content, this};
      Object[] all = Arrays.copyOf(given, frame.getParameterCount());
      for (int i = given.length; i < all.length; i++) {
        all[i] = Scala.call(utilities, frame.getName() + "$default$" + (i + 1));
      }
      return "<!DOCTYPE html>" + frame.invoke(utilities, all);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Spark did not draw its frame around the tab " + title, e);
    }
  }

  private static void serve(
      SparkUI ui, String path, String contentType, Function<Object, Object> answer)
      throws ReflectiveOperationException {
    Object parameters =
        Class.forName("org.apache.spark.ui.JettyUtils$ServletParams")
            .getConstructor(Function1.class, String.class, Function1.class)
            .newInstance(function(answer), contentType, function(text -> text));
    Object jetty = module("org.apache.spark.ui.JettyUtils");
    Object handler =
        Scala.call(jetty, "createServletHandler", path, parameters, ui.conf(), ui.getBasePath());
    Scala.call(ui, "attachHandler", handler);
  }

  private static Function1<Object, Object> function(Function<Object, Object> body) {
    return new AbstractFunction1<>() {
      @Override
      public Object apply(Object argument) {
        return body.apply(argument);
      }
    };
  }
}
