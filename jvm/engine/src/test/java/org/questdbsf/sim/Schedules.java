package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.questdbsf.sim.History.Kind;
import org.questdbsf.sim.History.Step;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.testserver.Release;

/**
 * Draws histories. Each uses only a few kinds of fault, chosen at random, because with all of them
 * at once a cut or a crash would excuse nearly every doubled row.
 */
final class Schedules {
  private static final List<Verb> FAULTS =
      Stream.of(Verb.values()).filter(verb -> verb != Verb.WRITE && verb != Verb.CORRECT).toList();
  private static final List<String> KEYS = List.of("full", "narrow", "none");

  private final SplittableRandom random;
  private final List<String> tables;
  private final List<Kind> writers = new ArrayList<>();
  private final List<Step> steps = new ArrayList<>();
  private final List<String> columns;
  private final int hosts;
  private final int latency;

  private Schedules(long seed) {
    random = new SplittableRandom(seed);
    tables = random.nextBoolean() ? List.of("a") : List.of("a", "b");
    hosts = oneOf(1, 1, 1, 2);
    latency = oneOf(1, 1, 10, 40, 40, 300);
    columns = oneOf(List.of("-"), List.of("-", "w"), List.of("-", "-", "w", "x", "w:float"));
    for (int count = oneOf(1, 1, 2, 2, 3); count > 0; count--) {
      writers.add(oneOf(Kind.PLAIN, Kind.PLAIN, Kind.APPEND, Kind.KEYED));
    }
  }

  static History draw(long seed) {
    return new Schedules(seed).draw();
  }

  private History draw() {
    boolean onlyPlain = writers.stream().allMatch(Kind.PLAIN::equals);
    for (String table : tables) {
      if (writers.contains(Kind.APPEND) || random.nextInt(4) > 0) {
        add(0, Verb.CREATE, table, writers.contains(Kind.KEYED) ? "full" : oneOf("full", "none"));
      }
    }
    List<Verb> faults = new ArrayList<>();
    for (int count = oneOf(1, 2, 3, 3, 4, 6); count > 0; count--) {
      faults.add(any(FAULTS));
    }
    if (faults.contains(Verb.DROP) || faults.contains(Verb.EXPIRE)) {
      faults.add(Verb.FEED); // the transactions of others are what hides a loss
    }
    if (faults.contains(Verb.DROP) && !writers.contains(Kind.APPEND) && random.nextBoolean()) {
      steps.clear(); // a table that the server creates, and that may go before a lookup sees it
      add(10 * latency, Verb.WRITE, 0, tables.get(0), 1, "-");
      add(4 * latency + random.nextInt(4 * latency), Verb.DROP, tables.get(0));
      add(0, Verb.FEED, tables.get(0), oneOf(2, 12));
    }
    Verb write = writers.size() > 1 && random.nextInt(4) == 0 ? Verb.CORRECT : Verb.WRITE;
    for (int count = random.nextInt(6, 26); count > 0; count--) {
      draw(random.nextInt(5) < 3 ? write : any(faults), pause());
    }
    return new History(
        oneOf(Release.V10_0, Release.V10_0, Release.V10_1, Release.V10_2),
        latency,
        hosts,
        oneOf(1, 2),
        oneOf(0, 0, 0, 5, 2_000_000),
        oneOf(0, 0, 200, -200, 5000, -5000),
        !onlyPlain || random.nextInt(8) > 0,
        writers,
        steps);
  }

  /** Most steps fall into the round trips of those before them. */
  private int pause() {
    return random.nextInt(oneOf(1, 2 * latency + 1, 2 * latency + 1, 6 * latency, 300, 3000));
  }

  private void draw(Verb verb, int after) {
    int writer = random.nextInt(writers.size());
    String table = any(tables);
    switch (verb) {
      case WRITE -> add(after, verb, writer, table, oneOf(1, 1, 2, 3, 10), any(columns));
      case CORRECT -> add(after, verb, writer, table, oneOf(1, 1, 2, 3), oneOf("same", "next"));
      case BATCH -> add(after, verb, writer, oneOf(0, 50, 900, 4000));
      case CLOSE -> add(after, verb, writer, oneOf(0, 100, 5000));
      case STALL -> add(after, verb, writer, oneOf(500, 6000));
      case RETIRE_SYMBOLS, RECALL, CRASH, CUT -> add(after, verb, writer);
      case FEED -> add(after, verb, table, oneOf(1, 2, 5, 12));
      case CREATE, KEYS -> add(after, verb, table, any(KEYS));
      case DROP, RENAME -> {
        if (random.nextBoolean()) { // so that the change meets the frame, its OK or its lookup
          add(after, Verb.WRITE, writer, table, 1, "-");
          after = random.nextInt(8 * latency);
        }
        add(after, verb, table);
        if (random.nextBoolean()) {
          add(oneOf(0, 0, 30), Verb.CREATE, table, oneOf("full", "full", "none"));
        }
        if (random.nextBoolean()) {
          add(0, Verb.FEED, table, oneOf(1, 2, 5, 12));
        }
      }
      case SUSPEND, RESUME -> add(after, oneOf(Verb.SUSPEND, verb), table);
      case RETYPE, DROP_COLUMN, RENAME_COLUMN -> add(after, verb, table, oneOf("v", "v", "w"));
      case ADD_COLUMN -> add(after, verb, table, oneOf("w", "x"));
      case LAG -> add(after, verb, table, oneOf(100, 1500, 8000));
      case BUSY -> add(after, verb, oneOf(5, 100, 700));
      case SLOW_SQL -> add(after, verb, oneOf(400, 2000, 6000, 20_000));
      case FAIL_SQL, FAIL_LETTERS -> add(after, verb, oneOf(100, 1500, 8000));
      case REFUSE -> add(after, verb, oneOf("busy", "replica", "rows"));
      case DOWN -> add(after, verb, random.nextInt(hosts), oneOf(50, 1500, 8000));
      case EXPIRE -> {
        if (random.nextBoolean()) { // between the lookup of some frames and that of their OK
          add(after, Verb.WRITE, writer, table, 10, "-");
          add(latency + random.nextInt(2 * latency), verb);
          add(0, oneOf(Verb.DROP, Verb.RESUME), table);
        } else {
          add(after, verb);
        }
      }
      case RENEW -> add(after, oneOf(Verb.EXPIRE, verb));
      case COMMIT_EARLY -> add(after, verb);
    }
  }

  private void add(int after, Verb verb, Object... words) {
    steps.add(Step.of(after, verb, words));
  }

  @SafeVarargs
  private <T> T oneOf(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
