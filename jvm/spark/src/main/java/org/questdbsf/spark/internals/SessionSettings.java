package org.questdbsf.spark.internals;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.RuntimeConfig;
import org.apache.spark.sql.SparkSession;

/** The settings of the statement or task that this thread runs, by Spark's public interfaces. */
public final class SessionSettings {
  private SessionSettings() {}

  /** Spark gives a task the settings of its session as local properties. */
  static String get(String key, String unset) {
    TaskContext task = TaskContext.get();
    return task != null
        ? Optional.ofNullable(task.getLocalProperty(key)).orElse(unset)
        : ofActiveSession().map(settings -> settings.get(key, unset)).orElse(unset);
  }

  /** As {@link #get}, for one of Spark's own settings, whose default a vendor may have changed. */
  static String ofSpark(String key, String unset) {
    return TaskContext.get() != null
        ? get(key, unset)
        : ofActiveSession().map(settings -> settings.get(key)).orElse(unset);
  }

  /** All settings of a session, secrets included, in the order of their keys. */
  public static Map<String, String> all(SparkSession session) {
    return new TreeMap<>(Scala.texts(session.conf().getAll()));
  }

  /** The settings of the active session, which show its later changes too. */
  public static Optional<RuntimeConfig> ofActiveSession() {
    var session = SparkSession.getActiveSession();
    return session.isEmpty() || session.get().sparkContext().isStopped()
        ? Optional.empty()
        : Optional.of(session.get().conf());
  }
}
