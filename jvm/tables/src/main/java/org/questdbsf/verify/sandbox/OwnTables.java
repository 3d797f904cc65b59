package org.questdbsf.verify.sandbox;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;

/**
 * The tables and views of a run or a trial, which are those with its prefix. No other table is ever
 * dropped. Thread-safe.
 *
 * <p>A trial's prefix is short enough to stay whole in the names of staging tables. A name's end
 * tells its kind, so that cleaning up needs as little of the server as it can.
 */
public final class OwnTables {
  public static final String VIEW = "view";
  public static final String MATERIALIZED_VIEW = "sums";

  /** A table that its trial suspends. */
  public static final String SUSPENDED = "suspended";

  private static final String COMMON = "sf_verify_";
  private static final Pattern OF_A_RUN = Pattern.compile(COMMON + "[0-9a-f]{8}_\\d\\d_\\w+");
  private static final int ROUNDS = 6;

  private final ServerTables server;
  private final String prefix;

  /** The run's names that were given out, and are not known to be gone. */
  private final Set<String> named;

  private OwnTables(ServerTables server, String prefix, Set<String> named) {
    this.server = server;
    this.prefix = prefix;
    this.named = named;
  }

  /** Chooses a random prefix. */
  public static OwnTables ofNewRun(ServerTables server) {
    String random = UUID.randomUUID().toString().substring(0, 8);
    return new OwnTables(server, COMMON + random + "_", ConcurrentHashMap.newKeySet());
  }

  public OwnTables ofTrial(int number) {
    return new OwnTables(server, prefix + String.format(Locale.ROOT, "%02d_", number), named);
  }

  public String prefix() {
    return prefix;
  }

  /** The name for a table that is about to be created. */
  String name(String suffix) {
    named.add(prefix + suffix);
    return prefix + suffix;
  }

  public List<String> list() {
    return list(prefix);
  }

  private List<String> list(String start) {
    String query = "SELECT table_name FROM tables() WHERE starts_with(table_name, %s)";
    Stream<String> names =
        server.query(query.formatted(Sql.literal(start))).rows().stream()
            .map(row -> String.valueOf(row.get(0)));
    return viewsFirst(names, start);
  }

  public List<String> ofAllRuns() {
    return list(COMMON);
  }

  private static List<String> viewsFirst(Stream<String> names, String start) {
    return names
        .filter(name -> name.startsWith(start) && OF_A_RUN.matcher(name).matches())
        .sorted(
            Comparator.comparing((String name) -> kindOf(name).equals("TABLE"))
                .thenComparing(name -> name))
        .toList();
  }

  /** Drops them all, and returns those that are not known to be gone. */
  public List<String> drop() {
    Wait wait = Wait.doubling(Clock.SYSTEM, 50, 1000).atMost(Sandbox.PATIENCE_MILLIS);
    try {
      for (int round = 0; round < ROUNDS && !wait.isOver(); round++) {
        boolean isLast = round == ROUNDS - 1;
        pending().stream().takeWhile(name -> !wait.isOver()).forEach(name -> tryDrop(name, isLast));
        relist();
        if (pending().isEmpty()) {
          break;
        }
        wait.pause();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return pending();
  }

  private List<String> pending() {
    return viewsFirst(named.stream(), prefix);
  }

  /** Only the last attempt drops a table that could not be resumed. */
  private void tryDrop(String name, boolean isLast) {
    for (String statement : dropStatements(name)) {
      try {
        server.query(statement);
      } catch (SfException e) {
        if (!isLast) {
          return; // the next listing shows whether the table has stayed
        }
      }
    }
  }

  private void relist() {
    try {
      List<String> listed = list();
      named.removeIf(name -> name.startsWith(prefix));
      named.addAll(listed);
    } catch (SfException e) {
      // Without a listing, no table is known to be gone.
    }
  }

  /** A server keeps the files of a table that is dropped while suspended, until it restarts. */
  public static List<String> dropStatements(String name) {
    String drop = "DROP " + kindOf(name) + " IF EXISTS " + name;
    return name.endsWith(SUSPENDED)
        ? List.of("ALTER TABLE " + name + " RESUME WAL", drop)
        : List.of(drop);
  }

  private static String kindOf(String name) {
    if (name.endsWith(MATERIALIZED_VIEW)) {
      return "MATERIALIZED VIEW";
    }
    return name.endsWith(VIEW) ? "VIEW" : "TABLE";
  }
}
