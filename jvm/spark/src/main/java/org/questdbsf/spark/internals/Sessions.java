package org.questdbsf.spark.internals;

import java.time.ZoneId;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.execution.CacheManager;
import org.apache.spark.sql.internal.SQLConf;

/** The settings, the cache and the queries of a session. */
public final class Sessions {
  private Sessions() {}

  /** The time zone of the statement or task that this thread runs. */
  public static ZoneId zone() {
    return DateTimeUtils.getZoneId(SQLConf.get().sessionLocalTimeZone());
  }

  /** Whether the statement or task that this thread runs has adaptive execution. */
  public static boolean isAdaptive() {
    return SQLConf.get().adaptiveExecutionEnabled();
  }

  /** Hadoop's settings, with those of the session. */
  public static Configuration hadoop(SparkSession session) {
    return session.sessionState().newHadoopConf();
  }

  /** The id that names the session's directory of artifacts. */
  public static Optional<Object> id(SparkSession session) {
    return Hook.DISPLAY.attempt(() -> Scala.call(session, "sessionUUID"));
  }

  /** Runs a query of one row. Its values are Spark's own, which have no time zone. */
  public static InternalRow onlyRow(Dataset<?> query) {
    return query.queryExecution().executedPlan().executeCollect()[0];
  }

  /** Whether Spark promises the same rows when it runs a query again. */
  public static boolean isRepeatable(Dataset<?> query) {
    return Hook.ROWS
        .attempt(() -> query.queryExecution().optimizedPlan().deterministic())
        .orElse(false);
  }

  /**
   * Discards what is cached of a table, without loading it.
   *
   * @param keep whether it should be cached again at its next use, which needs Spark 4.1
   * @return false if this Spark cannot do that
   */
  public static boolean invalidate(SparkSession session, String name, boolean keep) {
    return Hook.CACHE
        .attempt(
            () -> {
              CacheManager cache = session.sharedState().cacheManager();
              if (cache.isEmpty()) {
                return true;
              }
              Object parts =
                  Scala.call(session.sessionState().sqlParser(), "parseMultipartIdentifier", name);
              return (keep && called(cache, "recacheTableOrView", session, parts, true))
                  || called(cache, "uncacheTableOrView", session, parts, true, false)
                  || called(cache, "uncacheTableOrView", session, parts, true);
            })
        .orElse(false);
  }

  private static boolean called(CacheManager cache, String method, Object... arguments)
      throws ReflectiveOperationException {
    try {
      Scala.call(cache, method, arguments);
      return true;
    } catch (NoSuchMethodException e) {
      return false;
    }
  }

  /**
   * Whether the jar came after the session, as with ADD JAR. The driver's own threads then do not
   * see its classes.
   */
  public static boolean isJarLate() {
    return Hook.DISPLAY
        .attempt(
            () -> {
              ClassLoader atStart =
                  SparkSession.active().sharedState().jarClassLoader().getParent();
              return atStart.getResource(Sessions.class.getName().replace('.', '/') + ".class")
                  == null;
            })
        .orElse(false);
  }

  /**
   * Runs one task. Unlike parallelize and collect, this sends no array that Kryo would have to
   * know.
   */
  public static String askExecutor(SparkContext context, Function<Object, String> question) {
    return context.range(0, 1, 1, 1).toJavaRDD().map(question).reduce(String::concat);
  }
}
