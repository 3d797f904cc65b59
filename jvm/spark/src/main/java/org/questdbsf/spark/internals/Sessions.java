package org.questdbsf.spark.internals;

import java.lang.reflect.InvocationTargetException;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.TimeZone;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.execution.CacheManager;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.storage.BlockManagerId;
import scala.Function0;

/** The settings, the cache and the queries of a session. */
public final class Sessions {
  private Sessions() {}

  /** The time zone of the statement or task that this thread runs. */
  public static ZoneId zone() {
    return zoneOf(
        SessionSettings.ofSpark("spark.sql.session.timeZone", TimeZone.getDefault().getID()));
  }

  /** As {@link #zone}, but Spark resolves a view in the zone in which the view was created. */
  public static ZoneId zoneOfPlan() {
    return Hook.ZONE
        .attempt(() -> SQLConf.get().sessionLocalTimeZone())
        .map(Sessions::zoneOf)
        .orElseGet(Sessions::zone);
  }

  /** Spark also takes an offset whose hours or minutes have one digit. */
  static ZoneId zoneOf(String id) {
    return ZoneId.of(id.replaceAll("(?<=[+-])(?=\\d:)|(?<=:)(?=\\d$)", "0"), ZoneId.SHORT_IDS);
  }

  /** Whether the statement or task that this thread runs has adaptive execution. */
  public static boolean isAdaptive() {
    return Boolean.parseBoolean(
        SessionSettings.ofSpark("spark.sql.adaptive.enabled", "true").strip());
  }

  /** A setting of this thread's session, or null. The JVM need not have a session. */
  public static String setting(String key) {
    return SessionSettings.get(key, null);
  }

  /** Hadoop's settings, with those of the session. A vendor may add credentials to its own copy. */
  public static Configuration hadoop(SparkSession session) {
    return Hook.HADOOP
        .attempt(() -> session.sessionState().newHadoopConf())
        .orElseGet(() -> {
          Configuration all = new Configuration(session.sparkContext().hadoopConfiguration());
          Scala.texts(session.conf().getAll()).forEach(all::set);
          return all;
        });
  }

  /** The id that names the session's directory of artifacts. */
  public static Optional<Object> id(SparkSession session) {
    return Hook.DISPLAY.attempt(() -> Scala.call(session, "sessionUUID"));
  }

  /** Runs a query of one row. Its values are Spark's own, which have no time zone. */
  public static InternalRow onlyRow(Dataset<?> query) {
    return rowsOf(query)[0];
  }

  /** As {@link #onlyRow}, for a query of a few rows. */
  static InternalRow[] rowsOf(Dataset<?> query) {
    return query.queryExecution().executedPlan().executeCollect();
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
        .attempt(() -> {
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
        .attempt(() -> {
          ClassLoader atStart = SparkSession.active().sharedState().jarClassLoader().getParent();
          return atStart.getResource(Sessions.class.getName().replace('.', '/') + ".class") == null;
        })
        .orElse(false);
  }

  /**
   * Runs one task. Unlike parallelize and collect, this sends no array that Kryo would have to
   * know.
   */
  public static String askExecutor(SparkContext context, Function<Object, String> question) {
    return askExecutors(context, 1, question);
  }

  /** Runs so many tasks, which Spark spreads over the executors that have a free core. */
  public static String askExecutors(
      SparkContext context, int tasks, Function<Object, String> question) {
    return context.range(0, tasks, 1, tasks).toJavaRDD().map(question).reduce(String::concat);
  }

  /** Runs jobs with the jars of one session, which a thread of our own would otherwise lack. */
  public static <T> T withArtifacts(SparkSession session, Supplier<T> jobs) {
    Function0<T> call = jobs::get;
    try {
      @SuppressWarnings("unchecked")
      T result = (T) Scala.call(Scala.call(session, "artifactManager"), "withResources", call);
      return result;
    } catch (InvocationTargetException e) {
      throw new IllegalStateException(e.getCause());
    } catch (ReflectiveOperationException | LinkageError e) {
      return jobs.get(); // as in Spark 3.5; a job that lacks the jars reports that itself
    }
  }

  /** This executor's host as Spark knows it. */
  public static Optional<String> host(SparkEnv env) {
    return Hook.HOST.attempt(() -> env.blockManager().blockManagerId().host());
  }

  /** The hosts of the application's executors, by their ids; empty if Spark does not tell. */
  public static Map<String, String> executors() {
    SparkEnv env = SparkEnv.get();
    if (env == null) {
      return Map.of(); // the application has stopped
    }
    return Hook.EXECUTORS
        .attempt(() -> {
          Object all = Scala.call(env.blockManager().master(), "getMemoryStatus");
          return Scala.list(Scala.call(all, "keys"), BlockManagerId.class).stream()
              .filter(one -> !one.isDriver() && one.port() > 0)
              .collect(
                  Collectors.toMap(
                      BlockManagerId::executorId, BlockManagerId::host, (one, same) -> one));
        })
        .orElse(Map.of());
  }

  public static QueryExecution running(SparkSession session) {
    String id = session.sparkContext().getLocalProperty(SQLExecution.EXECUTION_ID_KEY());
    return id == null ? null : SQLExecution.getQueryExecution(Long.parseLong(id));
  }

  /** How much the results of a job's tasks may have together. */
  public static long maxResultBytes(SparkContext context) {
    long bytes = context.conf().getSizeAsBytes("spark.driver.maxResultSize", "1g");
    return bytes == 0 ? Long.MAX_VALUE : bytes;
  }
}
