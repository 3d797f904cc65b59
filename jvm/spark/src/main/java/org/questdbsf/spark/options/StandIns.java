package org.questdbsf.spark.options;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.questdbsf.metadata.Sql;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/**
 * The temporary tables that take a write in place of a user's table, as in a repair. A warning must
 * name the user's table, because the other is gone when the user follows the advice. Thread-safe.
 */
public final class StandIns {
  private static final PerContext<Map<String, String>> TABLES =
      PerContext.of(ConcurrentHashMap::new);

  private StandIns() {}

  public static void add(String temporary, String table) {
    TABLES.in(EngineContext.shared()).put(temporary, table);
  }

  public static void remove(String temporary) {
    TABLES.in(EngineContext.shared()).remove(temporary);
  }

  /** Replaces only quoted names, so that the path of a folder stays valid. */
  public static String withUsersTables(String warning) {
    String text = warning;
    for (Map.Entry<String, String> one : TABLES.in(EngineContext.shared()).entrySet()) {
      text =
          text.replace("'" + one.getKey() + "'", "'" + one.getValue() + "'")
              .replace(Sql.identifier(one.getKey()), Sql.identifier(one.getValue()));
    }
    return text;
  }
}
