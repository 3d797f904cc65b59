package org.questdbsf.spark.options;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.SfException;

/** Collects independent refusals, so that one error names everything that has to change. */
public final class OptionErrors {
  private static final int MAX_SHOWN = 10;

  private final List<SfException> all = new ArrayList<>();

  public void add(SfException refusal) {
    if (all.stream().noneMatch(earlier -> earlier.detail().contains(refusal.detail()))) {
      all.add(refusal);
    }
  }

  /** Runs a check and keeps its refusal, if any. */
  public void check(Runnable check) {
    try {
      check.run();
    } catch (SfException e) {
      add(e);
    }
  }

  /**
   * Throws one error with the code of the first refusal; returns if there is none.
   *
   * @param advice sentences to append, each after a space
   */
  public void throwIfAny(String advice) {
    if (all.isEmpty()) {
      return;
    }
    SfException first = all.get(0);
    if (all.size() == 1 && advice.isEmpty()) {
      throw first;
    }
    String shown =
        all.stream()
            .limit(MAX_SHOWN)
            .map(SfException::detail)
            .collect(Collectors.joining(" Also, "));
    String more = all.size() > MAX_SHOWN ? " And " + (all.size() - MAX_SHOWN) + " more." : "";
    SfException joined = new SfException(first.code(), shown + more + advice);
    for (SfException one : all.subList(0, Math.min(all.size(), MAX_SHOWN))) {
      AdvisedSettings.in(one)
          .ifPresent(joined::with); // it may follow from a code that is lost here
      joined.withFactsOf(one);
    }
    throw joined;
  }
}
