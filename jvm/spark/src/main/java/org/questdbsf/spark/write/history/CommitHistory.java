package org.questdbsf.spark.write.history;

import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.exact.Alerts;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.BatchHistory;
import org.questdbsf.exact.TemporaryTables;
import org.questdbsf.qwp.frame.FrameHash;
import org.questdbsf.spark.losses.LedgerFiles;
import org.questdbsf.spark.losses.LedgerStorage;
import org.slf4j.Logger;

/**
 * Tells the exactly-once writes of one run what its checkpoint knows of their micro-batch.
 *
 * <p>An earlier attempt of a run's first micro-batch has left markers if it was planned after the
 * time in the file {@code markers-since}. Thread-safe.
 */
public final class CommitHistory {
  private static final Logger LOG = EscapingLogger.of(CommitHistory.class);
  private static final String SINCE = "markers-since";

  /**
   * A micro-batch.
   *
   * @param input a hash of its first and last offsets; 0 if they cannot be read
   * @param planned Spark's time for it, in epoch millis; 0 if that cannot be read
   */
  public record Batch(long number, long input, long planned, BatchHistory history) {
    /** The key of one of its writes. */
    public AppendKey key(AppendKey.Kind kind, String stream, long writer) {
      return new AppendKey(kind, stream, number, writer, input, planned, null);
    }
  }

  @Nullable private final LedgerFiles files;
  private final Supplier<Optional<Long>> triggerBegan;
  private Batch current; // null before the first write
  private LedgerStorage.BatchPlan currentPlan;
  private boolean isEndless; // the file says that any micro-batch may lack markers
  private boolean hasWrittenUnmarked; // since the current micro-batch began
  private Boolean hadMarkers; // null before the first direct write

  /**
   * Touches no file.
   *
   * @param files null if the checkpoint is unknown
   * @param triggerBegan gives the time at which Spark began its current trigger, in epoch millis
   */
  public CommitHistory(@Nullable LedgerFiles files, Supplier<Optional<Long>> triggerBegan) {
    this.files = files;
    this.triggerBegan = triggerBegan;
  }

  /** The same object for all writes of a micro-batch. */
  public synchronized Batch of(long number) {
    if (current != null && current.number == number) {
      return current;
    }
    boolean isFirst = current == null;
    if (!isFirst) {
      current.history.forgetAnswers();
    }
    LedgerStorage.BatchPlan plan = planOf(number);
    if (!isFirst) {
      if (isEndless && !hasWrittenUnmarked && plan.atMillis() != null) {
        saveSince(plan.atMillis());
      }
      hasWrittenUnmarked = false;
    }
    Long start =
        (!isFirst && current.number == number - 1 ? currentPlan : planOf(number - 1))
            .offsetsChecksum();
    Long end = plan.offsetsChecksum();
    long input = end == null || (start == null && number > 0) ? 0 : FrameHash.of(start + " " + end);
    Alerts alerts = files == null ? null : new OutcomeAlerts(files);
    currentPlan = plan;
    current =
        new Batch(
            number,
            input,
            Objects.requireNonNullElse(plan.atMillis(), 0L),
            new BatchHistory(
                isFirst ? null : current.history,
                isFirst && mayBeUnmarked(plan.atMillis()),
                alerts));
    return current;
  }

  /**
   * Records that a write leaves no marker of its micro-batch, because it creates its table or has a
   * {@code txnVersion}. That holds until a micro-batch has had no such write.
   */
  public synchronized void writesUnmarked() {
    hasWrittenUnmarked = true;
    if (files != null && !isEndless) {
      saveSince(Long.MAX_VALUE);
    }
  }

  /** The same for a write whose tasks store the rows, if this checkpoint has ever had markers. */
  public synchronized void writesDirectly() {
    if (hadMarkers == null) {
      hadMarkers = files != null && loadSince().isPresent();
    }
    if (hadMarkers) {
      writesUnmarked();
    }
  }

  private LedgerStorage.BatchPlan planOf(long batch) {
    try {
      return files == null || batch < 0 ? LedgerStorage.BatchPlan.UNKNOWN : files.planOf(batch);
    } catch (IOException e) {
      LOG.debug("Cannot read the offsets of micro-batch {}.", batch, e);
      return LedgerStorage.BatchPlan.UNKNOWN;
    }
  }

  private boolean mayBeUnmarked(@Nullable Long plannedAt) {
    if (plannedAt == null) {
      return false;
    }
    long began = triggerBegan.get().orElse(plannedAt);
    long since = loadSince().orElseGet(() -> saveSince(began));
    isEndless = since == Long.MAX_VALUE;
    return plannedAt < began
        && (plannedAt < since || began - plannedAt > TemporaryTables.RETENTION.toMillis());
  }

  private Optional<Long> loadSince() {
    try {
      return files.readText(SINCE).map(String::strip).map(Long::valueOf);
    } catch (IOException | NumberFormatException e) { // a later time only leads to a comparison
      LOG.debug("Cannot read {}.", files.shown(SINCE), e);
      return Optional.empty();
    }
  }

  private long saveSince(long millis) {
    isEndless = millis == Long.MAX_VALUE;
    try {
      files.write(SINCE, millis + "\n", /* createIfMissing= */ true);
    } catch (IOException e) {
      LOG.debug("Cannot write {}.", files.shown(SINCE), e);
    }
    return millis;
  }
}
