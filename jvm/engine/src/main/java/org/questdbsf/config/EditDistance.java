package org.questdbsf.config;

import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import org.apache.commons.text.similarity.LevenshteinDistance;

/** Suggests the closest match for a mistyped name. */
public final class EditDistance {
  private EditDistance() {}

  /**
   * Returns the closest name within two edits or a third of the typed length, whichever is more.
   */
  public static Optional<String> nearest(String typed, Collection<String> names) {
    String best = null;
    int least = Math.max(2, typed.length() / 3) + 1;
    for (String name : names) {
      if (Math.abs(typed.length() - name.length()) > least) {
        continue; // too far in any case, and a long text would take long
      }
      int distance = between(typed, name);
      if (distance < least || (distance == least && best != null && name.compareTo(best) < 0)) {
        least = distance;
        best = name;
      }
    }
    return Optional.ofNullable(best);
  }

  /** Returns the edit distance. Two swapped letters count once, so "tsl" is close to "tls". */
  public static int between(String a, String b) {
    int edits = LevenshteinDistance.getDefaultInstance().apply(a, b);
    boolean swapped =
        edits == 2 && Arrays.equals(a.chars().sorted().toArray(), b.chars().sorted().toArray());
    return swapped ? 1 : edits;
  }
}
