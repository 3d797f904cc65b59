package org.questdbsf.spark.lane;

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
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.TaskRef;

/**
 * Applies {@code max_dead_letter_rows} to one attempt of a task. A dead letter is a row that is
 * saved to a file because it cannot be written. Thread-safe.
 *
 * <p>Two kinds of rows count. The task <em>refuses</em> rows that it cannot encode. The sender's
 * background thread, the send loop, <em>drops</em> rows from the frames (groups of encoded rows)
 * that the task has stored, possibly after the task has ended. A <em>message</em> is one input row;
 * with {@code json_column} it may yield many table rows.
 *
 * <p>The limit counts rows, and after a shuffle it applies to each upstream task. A stream's
 * default is a soft limit, because the backlog of an outage can have any size. A soft limit fails a
 * task only if most messages of both the task and its batch are bad too. A message with one bad row
 * in ten counts as 0.1 bad messages.
 *
 * <ul>
 *   <li>A hard limit throws as soon as it is exceeded.
 *   <li>Under a soft limit, a running task only counts, because its bad messages may come first.
 *       The driver decides when the batch ends.
 *   <li>Once the task has ended, the send loop decides by this executor's tasks of that batch.
 * </ul>
 */
public final class LetterLimit {
  /**
   * The limit of each task. Keys are weak: an entry lasts while the task or its frames refer to it.
   */
  private static final PerContext<Map<TaskRef, LetterLimit>> OF_TASKS =
      PerContext.of(() -> Collections.synchronizedMap(new WeakHashMap<>()));

  private static final Pattern TOO_MANY =
      Pattern.compile("more than max_dead_letter_rows=(\\d{1,10}) rows");

  /**
   * A task's counts under a soft limit. Without {@code json_column}, each row is a message.
   *
   * @param bad the number of bad messages, where a partly bad message counts as a fraction
   * @param exceeded whether more rows are bad than the limit allows
   * @param code of the last error; null if there is none
   */
  public record Tally(
      String attempt, long messages, double bad, boolean exceeded, ErrorCode code, String lastError)
      implements Serializable {

    /** Whether the task fails, given the tasks of its batch. */
    public boolean failsAmong(List<Tally> batch) {
      boolean taskIsMostlyBad = 2 * bad > messages;
      return exceeded && taskIsMostlyBad && isMostlyBad(batch);
    }

    private static boolean isMostlyBad(List<Tally> batch) {
      // Positive if the bad messages are more than half of all messages.
      return batch.stream().mapToDouble(task -> 2 * task.bad - task.messages).sum() > 0;
    }
  }

  private final long limit;
  private final boolean soft;
  private final String attempt;

  /**
   * The number of sources: upstream tasks whose rows a shuffle has brought to this task. Each
   * source may have as many bad rows as the limit allows.
   */
  private long sources = 1;

  private long refusedRows; // by the task

  /** The sum of each message's share of refused rows. */
  private double refusedMessages;

  private final Map<Integer, Long> refusedBySource = new HashMap<>();

  /** Whether the refused rows of a single source are above the limit. */
  private boolean sourceExceeded;

  private long droppedRows; // by the send loop
  private long messages;
  private long rows;

  /** Whether the task has ended. Until then, {@link #messages} and {@link #rows} are 0. */
  private boolean ended;

  private ErrorCode code;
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
    return OF_TASKS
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
    return settings.streaming() || settings.letters().origin().inForeachBatch();
  }

  /** Makes room for the rows of another task, which a shuffle has brought here. */
  synchronized void nextSource() {
    sources++;
  }

  /** Counts a message with rows that the task refuses, and throws above a hard limit. */
  synchronized void countRefusal(int source, int badRows, int allRows, SfException reason) {
    refusedRows += badRows;
    refusedMessages += (double) badRows / allRows;
    long refusedOfSource = refusedBySource.merge(source, (long) badRows, Long::sum);
    if (refusedOfSource > limit) {
      sourceExceeded = true;
    }
    code = reason.code();
    lastError = reason.detail();
    if (!soft && isExceeded()) {
      throw new SfException(code, tooMany(limit, "task") + "; last error: " + lastError, reason);
    }
  }

  /** Counts rows that the send loop is about to drop, and throws if the loop must halt instead. */
  void countDrop(TaskRef task, SenderError error, Consumer<String> warnings)
      throws DeadLetterSink.Full {
    boolean wasExceeded;
    synchronized (this) {
      wasExceeded = isExceeded();
      droppedRows += error.rows();
      code = ErrorCode.VALUE_INVALID;
      lastError = error.message();
      boolean driverWillJudge = soft && !ended;
      if (!isExceeded() || driverWillJudge) {
        return;
      }
    }
    if (!soft) {
      throw new DeadLetterSink.Full(tooMany(limit, "task"));
    }
    applySoftLimit(task);
    if (!wasExceeded) { // warn only when the limit is first exceeded
      warnings.accept(warning(limit, error.message()));
    }
  }

  /** Throws if the batch's tasks here have ended, and both they and this task are mostly bad. */
  private void applySoftLimit(TaskRef task) throws DeadLetterSink.Full {
    List<LetterLimit> batch = batchOf(task);
    boolean batchHasEnded = batch.stream().allMatch(LetterLimit::hasEnded);
    if (batchHasEnded && tally().failsAmong(batch.stream().map(LetterLimit::tally).toList())) {
      throw new DeadLetterSink.Full(tooMany(limit, "task") + ", and they are most of its rows");
    }
  }

  /** Takes back a {@link #countDrop} whose letter was not saved, because the retry counts again. */
  synchronized void undoDrop(SenderError error) {
    droppedRows -= error.rows();
  }

  private static List<LetterLimit> batchOf(TaskRef task) {
    Map<TaskRef, LetterLimit> all = OF_TASKS.in(EngineContext.shared());
    synchronized (all) {
      List<TaskRef> ofBatch =
          all.keySet().stream()
              .filter(
                  other -> other.batch() == task.batch() && other.queryId().equals(task.queryId()))
              .toList();
      return ofBatch.stream().map(all::get).toList();
    }
  }

  /** Records how many messages a task has had, and how many rows they have made. */
  public synchronized Tally end(long allMessages, long allRows) {
    messages = allMessages;
    rows = allRows;
    ended = true;
    return tally();
  }

  private synchronized boolean hasEnded() {
    return ended;
  }

  private synchronized Tally tally() {
    return new Tally(attempt, messages, badMessages(), isExceeded(), code, lastError);
  }

  /**
   * The messages of dropped rows are unknown, so their number is estimated from the task's average.
   */
  private double badMessages() {
    double messagesPerRow = rows > messages ? (double) messages / rows : 1;
    return refusedMessages + droppedRows * messagesPerRow;
  }

  private boolean isExceeded() {
    return sourceExceeded || refusedRows + droppedRows > limit * sources;
  }

  /** The warning for a task that has exceeded a soft limit. */
  public static String warning(long limit, String lastError) {
    return ("more than %s rows of a task went to dead_letter_dir. The stream goes on, unless"
            + " most messages of a micro-batch are bad. To stop it at a fixed number, set"
            + " max_dead_letter_rows. Last error: %s")
        .formatted(limit, lastError);
  }

  /**
   * The error text for an exceeded limit. Keep its wording: a halted sender stores it on disk in
   * {@code .last_error}, and {@link #exceededIn} parses it later.
   */
  public static String tooMany(long limit, String owner) {
    return "more than max_dead_letter_rows=%s rows of this %s cannot be written"
        .formatted(limit, owner);
  }

  /** The limit that an error's text reports as exceeded; 0 for any other error. */
  static long exceededIn(String error) {
    Matcher found = TOO_MANY.matcher(error);
    return found.find() ? Long.parseLong(found.group(1)) : 0;
  }
}
