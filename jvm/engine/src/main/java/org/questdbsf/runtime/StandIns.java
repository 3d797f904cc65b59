package org.questdbsf.runtime;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The temporary tables that take a write in place of a user's table: staging tables, and those of a
 * repair. They are gone when the user follows a message's advice, so a message about a written
 * table takes its name from {@link #shown}. One that means the temporary table itself, as a table
 * to drop or resume, does not. The driver and each executor have their own list. Thread-safe.
 */
public final class StandIns {
  /** A lane can warn after its write has ended, so a staging table stays until it is evicted. */
  private static final int MAX_TABLES = 1024;

  private record StandIn(String table, boolean isStaging) {}

  private static final PerContext<Map<String, StandIn>> TABLES =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_TABLES)));

  private StandIns() {}

  private static Map<String, StandIn> tables() {
    return TABLES.in(EngineContext.shared());
  }

  /** Adds a table whose rows are as good as those of the user's table. */
  public static void add(String temporary, String table) {
    tables().put(temporary, new StandIn(table, /* isStaging= */ false));
  }

  public static void addStaging(String staging, String table) {
    tables().put(staging, new StandIn(table, /* isStaging= */ true));
  }

  public static void remove(String temporary) {
    tables().remove(temporary);
  }

  public static boolean isStaging(String table) {
    StandIn found = tables().get(table);
    return found != null && found.isStaging;
  }

  /** The user's table for which this one stands, or else the same name. Takes null too. */
  public static String shown(String table) {
    StandIn found = tables().get(table);
    return found == null ? table : shown(found.table); // a repair's table may be staged too
  }

  /** As {@link #shown}, for duplicates, which the commit of a staging table removes. */
  public static String shownUnlessStaging(String table) {
    return isStaging(table) ? table : shown(table);
  }

  /**
   * Translates the names in a server's own words, before a message quotes them. Leaves longer names
   * alone, and paths, so that they stay valid.
   */
  public static String inServerText(String text) {
    String quoted = text;
    for (String name : names()) {
      if (quoted.contains(name)) {
        quoted =
            quoted.replaceAll(
                "(?<![\\w/])" + Pattern.quote(name) + "(?![\\w/])",
                Matcher.quoteReplacement(shown(name)));
      }
    }
    return quoted;
  }

  private static Iterable<String> names() {
    return new ArrayList<>(tables().keySet());
  }
}
