package org.questdbsf.spark.options;

import java.util.List;

/**
 * A switch that gives another option a value, unless the user has set that option. Like a {@link
 * Combination}, it is data, because Python's {@code SinkOptions} applies it too.
 */
public record Implication(SfOption whenOn, SfOption option, String value) {
  public static final List<Implication> ALL =
      List.of(
          new Implication(
              SfOption.REQUEST_DURABLE_ACK, SfOption.COMMIT_ON, CommitOn.DURABLE.text()));
}
