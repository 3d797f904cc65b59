package org.questdbsf.verify.trials;

import org.questdbsf.verify.sandbox.Sandbox;

/**
 * The trial of one feature.
 *
 * @param name as {@code --only} and the report have it, so it must not change
 * @param claim what holds if the feature works
 * @param avoid what a user should do without if it fails
 */
public record Trial(String name, String claim, String avoid, Steps steps) {
  /** Returns only if the claim holds. */
  public interface Steps {
    void run(Sandbox box) throws Exception;
  }
}
