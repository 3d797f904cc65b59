package org.questdbsf.sim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.deliver.core.State;
import org.questdbsf.sim.Oracle.Failure;

/**
 * Runs simulations from a command line, for {@code make simulate}.
 *
 * <ul>
 *   <li>{@code seeds FIRST COUNT MOST_FAILURES} prints each failure with its shortest history, and
 *       then the counts as JSON.
 *   <li>{@code trace SEED} or {@code trace FILE} prints all that happens in one history.
 *   <li>{@code replay HOST:PORT COUNT} compares the model with that server, and prints JSON.
 * </ul>
 */
public final class Simulate {
  /** One seed in so many also plays {@link HeldCommits}. */
  private static final int HELD_EVERY = 20;

  private Simulate() {}

  public static void main(String[] arguments) throws Exception {
    switch (arguments[0]) {
      case "seeds" ->
          seeds(
              Long.parseLong(arguments[1]),
              Integer.parseInt(arguments[2]),
              Integer.parseInt(arguments[3]));
      case "replay" -> RealReplay.run(arguments[1], Integer.parseInt(arguments[2]));
      default -> trace(arguments[1]);
    }
  }

  private static void trace(String source) throws IOException {
    History history =
        source.matches("\\d+")
            ? Schedules.draw(Long.parseLong(source))
            : History.parse(Files.readString(Path.of(source)));
    System.out.print(history);
    Simulation.play(history, "", System.out::println).oracle.findings.forEach(System.out::println);
  }

  private static void seeds(long first, int count, int mostFailures) {
    Map<String, Integer> counts = new TreeMap<>();
    Stream.of(Failure.values()).forEach(failure -> counts.put(key(failure), 0));
    Stream.of(State.values()).forEach(state -> counts.put("state " + state, 0));
    int failures = 0;
    for (long seed = first; seed < first + count && failures < mostFailures; seed++) {
      Simulation played = Simulation.play(Schedules.draw(seed));
      Set<String> met = new HashSet<>(Set.of("seeds"));
      played.states.forEach(state -> met.add("state " + state));
      played.history.steps().forEach(step -> met.add("step " + step.verb()));
      played.oracle.reached.forEach(hazard -> met.add("hazard " + hazard));
      played.oracle.findings.forEach(finding -> met.add(key(finding.failure())));
      if (seed % HELD_EVERY == 0) {
        HeldCommits held = HeldCommits.play(seed, /* fences= */ true, null);
        held.world.states.forEach(state -> met.add("state " + state));
        held.reached.forEach(what -> met.add("held commit " + what));
        held.findings.forEach(finding -> met.add(key(finding.failure())));
        if (!held.findings.isEmpty()) {
          failures++;
          System.out.println(HeldCommits.describe(seed));
        }
      }
      met.forEach(key -> counts.merge(key, 1, Integer::sum));
      if (!played.oracle.findings.isEmpty()) {
        failures++;
        System.out.println(describe(seed, played));
      }
    }
    System.out.println(
        counts.entrySet().stream()
            .map(entry -> "\"" + entry.getKey() + "\": " + entry.getValue())
            .collect(Collectors.joining(", ", "{", "}")));
  }

  private static String key(Failure failure) {
    return failure.name().toLowerCase(Locale.ROOT);
  }

  /** The first finding of a seed that has failed, with the shortest history that has its kind. */
  static String describe(long seed, Simulation failed) {
    Failure kind = failed.oracle.findings.get(0).failure();
    Function<History, Optional<Oracle.Finding>> finding =
        history ->
            Simulation.play(history).oracle.findings.stream()
                .filter(one -> one.failure() == kind)
                .findFirst();
    History shortest = Shrinker.shrink(failed.history, other -> finding.apply(other).isPresent());
    return "seed %s, %s: %s\n%s"
        .formatted(seed, key(kind), finding.apply(shortest).orElseThrow().text(), shortest);
  }
}
