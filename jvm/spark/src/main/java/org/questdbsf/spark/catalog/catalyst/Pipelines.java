package org.questdbsf.spark.catalog.catalyst;

import java.util.regex.Pattern;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import org.questdbsf.spark.internals.Hook;

/** Tells the calls of Declarative Pipelines from those of statements. */
public final class Pipelines {
  /**
   * Spark Connect gives a thread the text of its request as the call site. Line breaks in a user's
   * text are escaped there, so that such a text cannot pass for the command.
   */
  private static final Pattern RUN = Pattern.compile("\\n *pipeline_command \\{\\n *start_run \\{");

  private Pipelines() {}

  /** Whether this thread works for a pipeline. */
  public static boolean isRunning() {
    String request = property("callSite.long");
    return request != null && RUN.matcher(request).find();
  }

  /**
   * Whether a pipeline itself calls the catalog, to create a table or to bring it up to date. Its
   * queries do so only while Spark plans or runs them.
   */
  public static boolean isDefining() {
    return isRunning()
        && property("spark.sql.execution.id") == null
        && Hook.STATEMENT.attempt(() -> QueryPlanningTracker.get().isEmpty()).orElse(false);
  }

  private static String property(String name) {
    return SparkSession.active().sparkContext().getLocalProperty(name);
  }
}
