package org.questdbsf.spark.monitor.state;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.runtime.LruMap;

/**
 * Tracks whether a stream knows yet which rows its earlier runs have left on the executors' disks.
 * To find out, the driver runs a {@linkplain org.questdbsf.spark survey}: a job that asks the
 * executors which slots they have.
 *
 * <p>A slot's path has {@code sf_dir} and the writer's {@code sender_id}, so each pair of these two
 * options needs one survey.
 */
final class StreamSurveys {
  /**
   * An evicted pair of {@code sf_dir} and {@code sender_id} is surveyed again at its next write.
   */
  private static final int MAX_SURVEYS = 16;

  /** The progress of the survey of one {@code sf_dir} and {@code sender_id}. */
  private static final class Survey {
    Destination destination;

    /**
     * The hosts that must report; null until the survey's job has ended, and empty in local mode.
     */
    @Nullable Collection<String> hosts;

    boolean done;
  }

  /** By {@code sf_dir} and {@code sender_id}. */
  private final Map<List<String>, Survey> surveys = new LruMap<>(MAX_SURVEYS);

  /** Registers a write that has an {@code sf_dir}. A survey that is done stays done. */
  void add(WriteState write) {
    Survey survey = surveys.computeIfAbsent(write.spec.slotFamily(), key -> new Survey());
    survey.destination = write.destination;
  }

  /** Records on which hosts executors ran when the survey's job ended. */
  void jobEnded(WriteSpec spec, Collection<String> hosts) {
    Survey survey = surveys.get(spec.slotFamily());
    if (survey != null) {
      survey.hosts = hosts;
    }
  }

  /** The newest destination of each {@code sf_dir} and {@code sender_id}. */
  List<Destination> destinations() {
    return surveys.values().stream().map(survey -> survey.destination).toList();
  }

  /** Marks each survey as done for which all hosts have reported. */
  void update(SlotTable slots) {
    for (Survey survey : surveys.values()) {
      if (!survey.done && survey.hosts != null) {
        Set<String> hosts = slots.surveyedHosts(survey.destination.group);
        survey.done = !hosts.isEmpty() && hosts.containsAll(survey.hosts);
      }
    }
  }

  /** As of the last {@link #update}. */
  boolean areDone() {
    return surveys.values().stream().allMatch(survey -> survey.done);
  }
}
