package org.questdbsf.spark.staged;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.report.Amounts;
import org.questdbsf.spark.report.StagedStep;
import org.slf4j.Logger;

/**
 * Keeps the current step of a staged write, and logs it. Each step is logged at INFO. A slow write
 * also logs at WARN, because PySpark hides lower levels by default. Thread-safe.
 */
final class StepLog {
  private static final Logger LOG = EscapingLogger.of(StepLog.class);

  /** A step is slow once it has lasted so long. */
  private static final long SLOW_MILLIS = 10_000;

  /** The shortest pause before a repeat. A write of many quick steps shows after it too. */
  private static final long REPEAT_MILLIS = 30_000;

  /** The pause grows to this part of the write's time, so that hours do not fill the log. */
  private static final int REPEAT_DIVISOR = 10;

  private final Clock clock;
  private final Consumer<String> loudly;
  private final long beganNanos;

  private StagedStep step;
  private long stepBeganMillis; // since the write began, as is the next
  private long shownMillis; // 0 until a step was shown
  private boolean isStepShown;

  StepLog(Clock clock, String operation, String table) {
    this(clock, operation, table, line -> WarningLog.status(LOG, "{}", line));
  }

  StepLog(Clock clock, String operation, String table, Consumer<String> loudly) {
    this.clock = clock;
    this.loudly = loudly;
    this.beganNanos = clock.nanoTime();
    Instant now = clock.now();
    this.step = new StagedStep(operation, table, now, "checking the table", now);
  }

  synchronized StagedStep current() {
    return step;
  }

  synchronized void begin(String name) {
    if (!name.equals(step.name())) {
      step = new StagedStep(step.operation(), step.table(), step.began(), name, clock.now());
      stepBeganMillis = elapsedMillis();
      isStepShown = false;
      LOG.info("{}: {}.", step.title(), name);
    }
  }

  /** Call this several times a second. */
  synchronized void showIfDue() {
    long now = elapsedMillis();
    boolean hasBecomeSlow = !isStepShown && now - stepBeganMillis >= SLOW_MILLIS;
    if (hasBecomeSlow || now - shownMillis >= Math.max(REPEAT_MILLIS, now / REPEAT_DIVISOR)) {
      shownMillis = now;
      isStepShown = true;
      loudly.accept(
          "%s is still running: %s (%s in this step, %s in total)."
              .formatted(
                  step.title(),
                  step.name(),
                  Amounts.seconds(now - stepBeganMillis),
                  Amounts.seconds(now)));
    }
  }

  /** A write that was shown as running must not seem to run for ever. */
  synchronized void end(boolean hasSucceeded) {
    if (shownMillis > 0) {
      loudly.accept(
          "%s has %s after %s."
              .formatted(
                  step.title(),
                  hasSucceeded ? "finished" : "ended without success",
                  Amounts.seconds(elapsedMillis())));
    }
  }

  private long elapsedMillis() {
    return Duration.ofNanos(clock.nanoTime() - beganNanos).toMillis();
  }
}
