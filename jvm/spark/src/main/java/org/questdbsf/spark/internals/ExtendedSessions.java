package org.questdbsf.spark.internals;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.SparkSessionExtensions;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/** Remembers which sessions have the connector's rules. */
public final class ExtendedSessions {
  /** Spark may meet the extension twice: in its settings, and in the jar's service file. */
  private static final PerContext<Set<Object>> EXTENDED =
      PerContext.of(
          () -> Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>())));

  private ExtendedSessions() {}

  /** Returns false if these extensions have the rules already. */
  public static boolean add(SparkSessionExtensions extensions) {
    return EXTENDED.in(EngineContext.shared()).add(extensions);
  }

  public static boolean include(SparkSession session) throws ReflectiveOperationException {
    return EXTENDED.in(EngineContext.shared()).contains(Scala.call(session, "extensions"));
  }
}
