package org.questdbsf.spark.driver;

import java.util.function.Predicate;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.OptionRules;

/**
 * Detects unsupported uses from the call stack, because Spark's interfaces do not reveal them. If
 * Spark renames the classes, the checks pass and Spark raises its own error.
 */
public final class SparkUse {
  private SparkUse() {}

  /** Returns the error for an attempt to read. */
  public static SfException read() {
    return new SfException(
        ErrorCode.SPARK_UNSUPPORTED,
        "Cannot read with format(\"questdb-sf\"), it writes only. Read from QuestDB with"
            + " format(\"jdbc\") over its PostgreSQL port.");
  }

  /** Refuses a read with an explicit schema, for which Spark requests a table as for a write. */
  public static void refuseRead() {
    if (onStack(name -> name.endsWith(".DataFrameReader"))) {
      throw read();
    }
  }

  /** Refuses CREATE TABLE and similar statements when Spark 3.5 asks for the provider's name. */
  public static void refuseCatalog() {
    if (onStack(name -> name.endsWith(".ResolveSessionCatalog")) && isOwnName()) {
      throw SinkException.of(OptionRules.catalog());
    }
  }

  /** Whether Spark chose this provider. It asks all for their names, then the chosen one again. */
  private static boolean isOwnName() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .dropWhile(f -> f.getClassName().startsWith("org.questdbsf."))
                    .findFirst()
                    .map(f -> f.getMethodName().equals("lookupDataSourceV2"))
                    .orElse(false));
  }

  static boolean onStack(Predicate<String> className) {
    return StackWalker.getInstance()
        .walk(
            (Stream<StackWalker.StackFrame> frames) ->
                frames.anyMatch(frame -> className.test(frame.getClassName())));
  }
}
