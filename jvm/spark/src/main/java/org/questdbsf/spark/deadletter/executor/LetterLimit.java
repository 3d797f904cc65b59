package org.questdbsf.spark.deadletter.executor;

import java.io.Serializable;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Applies {@code max_dead_letter_rows} to one attempt of a task. A dead letter is a row that is
 * saved to a file because it cannot be written. Thread-safe.
 *
 * <p>Two kinds of rows count. The task <em>refuses</em> rows that it cannot encode. The sender's
 * background thread, the send loop, <em>drops</em> rows from the {@linkplain org.questdbsf.spark
 * frames} that the task has stored, possibly after the task has ended.
 *
 * <ul>
 *   <li>A <em>hard</em> limit (a batch write, or the option is set) fails as soon as the bad rows
 *       exceed it.
 *   <li>A <em>soft</em> limit (a stream's default) fails only if, in addition, over half of the
 *       input rows are bad, in both the task and its batch. So a huge catch-up batch with a small
 *       share of bad rows passes. The driver checks this at the batch's end. For later drops the
 *       send loop checks it, using this executor's tasks.
 * </ul>
 *
 * <p>With {@code json_column}, one input row may yield many table rows. The limit counts table
 * rows. If one of ten is bad, that makes 0.1 bad input rows.
 */
public final class LetterLimit {
  /**
   * The limit of each task. Keys are weak: an entry lasts while the task or its frames refer to it.
   */
  private static final PerContext<Map<TaskRef, LetterLimit>> LIMIT_BY_TASK =
      PerContext.of(() -> Collections.synchronizedMap(new WeakHashMap<>()));

  private static final Pattern TOO_MANY =
      Pattern.compile("more than max_dead_letter_rows=(\\d{1,10}) rows");

  /**
   * A task's counts under a soft limit.
   *
   * @param messages the number of input rows
   * @param bad the number of bad input rows, where a partly bad one counts as a fraction
   * @param exceeded whether more rows are bad than the limit allows
   * @param code of the last error; null if there is none
   */
  public record Tally(
      String attempt, long messages, double bad, boolean exceeded, ErrorCode code, String lastError)
      implements Serializable {

    /** Whether the task fails, given the tasks of its batch. */
    public boolean failsAmong(List<Tally> batch) {
      boolean taskIsMostlyBad = badMinusGood() > 0;
      return exceeded && taskIsMostlyBad && isMostlyBad(batch);
    }

    private static boolean isMostlyBad(List<Tally> batch) {
      return batch.stream().mapToDouble(Tally::badMinusGood).sum() > 0;
    }

    private double badMinusGood() {
      return 2 * bad - messages; // bad - (messages - bad)
    }
  }

  private final long limit;
  private final boolean soft;
  private final String attempt;

  /**
   * How many tasks' rows a shuffle has brought to this task. With a limit of 100 and three upstream
   * tasks, 100 rows of each may be refused, and 300 rows may be bad in all.
   */
  private long upstreamTasks = 1;

  private final Map<Integer, Long> refusedByUpstreamTask = new HashMap<>();
  private boolean anyUpstreamTaskExceeded;

  private long refusedTableRows; // by the task
  private long droppedTableRows; // by the send loop

  /** The sum of each input row's share of refused table rows. */
  private double refusedInputRows;

  private boolean taskHasEnded;

  // These totals include the good rows. They are 0 until the task has ended.
  private long inputRows;
  private long tableRows;

  private ErrorCode lastErrorCode;
  private String lastError;

  private LetterLimit(LaneSettings settings, TaskRef task) {
    this.limit = valueIn(settings);
    this.soft = isSoft(settings);
    this.attempt = task.attempt();
  }

  /**
   * Returns a task's limit, creating it on first use. The first caller's {@code task} becomes the
   * weak key, so it must be the same object that is kept with the task's frames.
   */
  public static LetterLimit of(LaneSettings settings, TaskRef task) {
    return LIMIT_BY_TASK
        .in(EngineContext.shared())
        .computeIfAbsent(task, key -> new LetterLimit(settings, key));
  }

  /** A write's {@code max_dead_letter_rows}. */
  public static long valueIn(LaneSettings settings) {
    return settings.options().number(SfOption.MAX_DEAD_LETTER_ROWS).orElseThrow();
  }

  /** Whether a write belongs to a stream, and keeps dead letters under the default limit. */
  public static boolean isSoft(LaneSettings settings) {
    boolean hasDefaultLimit =
        settings.options().is(SfOption.ON_ROW_ERROR, "dead_letter")
            && !settings.options().isSet(SfOption.MAX_DEAD_LETTER_ROWS);
    if (!hasDefaultLimit) {
      return false;
    }
    boolean isPartOfStream = settings.streaming() || settings.letters().origin().inForeachBatch();
    return isPartOfStream;
  }

  /** Raises the total allowance by one limit. */
  synchronized void addUpstreamTask() {
    upstreamTasks++;
  }

  /** Counts an input row of which the task refuses table rows, and throws above a hard limit. */
  synchronized void countRefusal(int upstreamTask, int badRows, int allRows, SfException reason) {
    refusedTableRows += badRows;
    refusedInputRows += (double) badRows / allRows;
    long refusedOfUpstreamTask =
        refusedByUpstreamTask.merge(upstreamTask, (long) badRows, Long::sum);
    if (refusedOfUpstreamTask > limit) {
      anyUpstreamTaskExceeded = true;
    }
    lastErrorCode = reason.code();
    lastError = reason.detail();
    if (!soft && isExceeded()) {
      throw new SfException(
          lastErrorCode, tooMany(limit, "task") + "; last error: " + lastError, reason);
    }
  }

  /**
   * Counts rows that the send loop is about to drop, and throws if the loop must halt instead.
   *
   * @param task this limit's task, which a field must not hold because it is the weak key
   */
  void countDropOrThrowFull(TaskRef task, SenderError error, Consumer<Warning> warnings)
      throws DeadLetterSink.Full {
    boolean wasExceeded;
    synchronized (this) {
      wasExceeded = isExceeded();
      countDrop(error);
      if (!isExceeded()) {
        return;
      }
      if (soft && !taskHasEnded) {
        return; // the driver will judge this drop, as part of the tally that end() returns
      }
    }
    if (!soft) {
      throw new DeadLetterSink.Full(tooMany(limit, "task"));
    }
    throwIfBatchMostlyBad(task); // outside our lock, as it locks other tasks' limits
    if (!wasExceeded) { // warn only when the limit is first exceeded
      warnings.accept(warning(limit, error.message()));
    }
  }

  private void countDrop(SenderError error) {
    droppedTableRows += error.rows();
    lastErrorCode = ErrorCode.VALUE_INVALID;
    lastError = error.message();
  }

  /** Throws if the batch's tasks here have ended, and both they and this task are mostly bad. */
  private void throwIfBatchMostlyBad(TaskRef task) throws DeadLetterSink.Full {
    List<LetterLimit> batch = limitsOfSameBatch(task);
    boolean batchHasEnded = batch.stream().allMatch(LetterLimit::hasEnded);
    if (!batchHasEnded) {
      return;
    }
    Tally ownTally = tally();
    List<Tally> batchTallies = batch.stream().map(LetterLimit::tally).toList();
    if (ownTally.failsAmong(batchTallies)) {
      throw new DeadLetterSink.Full(tooMany(limit, "task") + ", and they are most of its rows");
    }
  }

  /**
   * Takes back a {@link #countDropOrThrowFull} whose letter was not saved, because the retry counts
   * again.
   */
  synchronized void undoDrop(SenderError error) {
    droppedTableRows -= error.rows();
  }

  private static List<LetterLimit> limitsOfSameBatch(TaskRef task) {
    Map<TaskRef, LetterLimit> all = LIMIT_BY_TASK.in(EngineContext.shared());
    synchronized (all) {
      List<TaskRef> ofBatch =
          all.keySet().stream()
              .filter(
                  other -> other.batch() == task.batch() && other.queryId().equals(task.queryId()))
              .toList();
      return ofBatch.stream().map(all::get).toList();
    }
  }

  /** Records how many input rows a task has had, and how many table rows they have made. */
  public synchronized Tally end(long allInputRows, long allTableRows) {
    inputRows = allInputRows;
    tableRows = allTableRows;
    taskHasEnded = true;
    return tally();
  }

  private synchronized boolean hasEnded() {
    return taskHasEnded;
  }

  private synchronized Tally tally() {
    return new Tally(attempt, inputRows, badInputRows(), isExceeded(), lastErrorCode, lastError);
  }

  /** Estimates the input rows behind dropped rows from the task's average. */
  private double badInputRows() {
    double inputRowsPerTableRow = tableRows > inputRows ? (double) inputRows / tableRows : 1;
    return refusedInputRows + droppedTableRows * inputRowsPerTableRow;
  }

  private boolean isExceeded() {
    // A dropped row's upstream task is unknown, so drops count against the combined allowance.
    return anyUpstreamTaskExceeded || refusedTableRows + droppedTableRows > limit * upstreamTasks;
  }

  /** The warning for a task that has exceeded a soft limit. */
  public static Warning warning(long limit, String lastError) {
    return new Warning(
        WarningCode.MANY_DEAD_LETTERS,
        ("more than %s rows of a task went to dead_letter_dir. The stream goes on, unless"
                + " most messages of a micro-batch are bad. To stop it at a fixed number, set"
                + " max_dead_letter_rows. Last error: %s")
            .formatted(limit, lastError));
  }

  /**
   * The error text for an exceeded limit. Keep its wording: a halted sender stores it on disk in
   * {@code .last_error}, and {@link #parseExceededLimit} parses it later.
   */
  public static String tooMany(long limit, String owner) {
    return "more than max_dead_letter_rows=%s rows of this %s cannot be written"
        .formatted(limit, owner);
  }

  /** The limit that an error's text reports as exceeded; 0 for any other error. */
  static long parseExceededLimit(String error) {
    Matcher found = TOO_MANY.matcher(error);
    return found.find() ? Long.parseLong(found.group(1)) : 0;
  }
}
