package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.questdbsf.sim.History.Step;
import org.questdbsf.sim.History.Verb;

/** Shortens a history for as long as it fails in the same way. */
final class Shrinker {
  private Shrinker() {}

  static History shrink(History failing, Predicate<History> fails) {
    History shortest = failing;
    while (true) {
      Optional<History> next = simpler(shortest).filter(fails).findFirst();
      if (next.isEmpty()) {
        return shortest;
      }
      shortest = next.get();
    }
  }

  private static Stream<History> simpler(History history) {
    List<History> candidates = new ArrayList<>();
    List<Step> steps = history.steps();
    for (int i = steps.size() - 1; i >= 0; i--) {
      List<Step> without = new ArrayList<>(steps);
      Step removed = without.remove(i);
      if (i < without.size()) {
        Step next = without.get(i);
        without.set(i, new Step(removed.after() + next.after(), next.verb(), next.words()));
      }
      candidates.add(history.with(without));
    }
    for (int i = 0; i < steps.size(); i++) {
      for (Step simpler : simpler(steps.get(i))) {
        List<Step> changed = new ArrayList<>(steps);
        changed.set(i, simpler);
        candidates.add(history.with(changed));
      }
    }
    String text = history.toString();
    return Stream.concat(
            candidates.stream(),
            Stream.of("processes=1", "prior=0", "skew=0", "sql=true")
                .map(plain -> text.replaceFirst(plain.split("=", -1)[0] + "=\\S+", plain))
                .map(History::parse))
        .filter(other -> !other.equals(history));
  }

  private static List<Step> simpler(Step step) {
    List<Step> steps = new ArrayList<>();
    for (int round : new int[] {Integer.MAX_VALUE, 1000, 100, 10}) {
      steps.add(new Step(step.after() / round * round, step.verb(), step.words()));
    }
    if (step.verb() == Verb.WRITE) {
      int fewer = Math.max(1, step.number(2) / 2);
      steps.add(Step.of(step.after(), Verb.WRITE, step.word(0), step.word(1), fewer, step.word(3)));
      steps.add(Step.of(step.after(), Verb.WRITE, step.word(0), step.word(1), step.word(2), "-"));
    }
    return steps;
  }
}
