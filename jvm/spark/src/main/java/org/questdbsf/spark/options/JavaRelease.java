package org.questdbsf.spark.options;

/**
 * Keeps the jar harmless on an older Java. Spark loads every registered format and extension, also
 * for a job that reads CSV. So those classes, the plugin and this one are compiled for Java 8, as
 * {@code tools/jars/jars.properties} lists them, and ask here before they touch any other.
 */
public final class JavaRelease {
  private static final int LEAST = 17;

  private JavaRelease() {}

  private static String running() {
    return System.getProperty("java.specification.version").replaceFirst("^1\\.", "");
  }

  public static boolean isSupported() {
    return Integer.parseInt(running()) >= LEAST;
  }

  /** Throws a plain exception, because the connector's own do not load on an older Java. */
  public static void require() {
    if (!isSupported()) {
      throw new UnsupportedOperationException(
          "SPARK_UNSUPPORTED: questdb-sf needs Java "
              + LEAST
              + " or later, but Spark runs on Java "
              + running()
              + ". Point JAVA_HOME to a newer one on the driver and the executors.");
    }
  }
}
