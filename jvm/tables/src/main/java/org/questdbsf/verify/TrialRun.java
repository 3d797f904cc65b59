package org.questdbsf.verify;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Threads;
import org.questdbsf.verify.sandbox.NotOffered;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Unexpected;
import org.questdbsf.verify.trials.Trial;

/** Runs one trial on a thread of its own, so that no wait in it can outlast the limit. */
final class TrialRun {
  private static final long LIMIT_SECONDS = 120;

  /** How long an interrupted trial may tidy up before it loses its connections. */
  private static final long GRACE_MILLIS = 3000;

  /** Errors that say nothing about a feature, so the report must not advise against using it. */
  private static final Pattern OVERLOAD =
      Pattern.compile("No space left|table busy|resource is busy|memory limit exceeded");

  private final Trial trial;
  private final Sandbox box;
  private volatile boolean reachedItsEnd;

  TrialRun(Trial trial, Sandbox box) {
    this.trial = trial;
    this.box = box;
  }

  /** Runs the trial until it ends or is stopped, and closes its sandbox. */
  TrialResult until(CompletableFuture<Void> stop) {
    var result = new CompletableFuture<TrialResult>();
    Thread thread =
        Threads.daemon("questdb-sf-verify-" + trial.name(), () -> result.complete(judge()));
    thread.start();
    TrialResult late =
        TrialResult.fails("a result within " + LIMIT_SECONDS + " s", "the test timed out");
    CompletableFuture.anyOf(result.completeOnTimeout(late, LIMIT_SECONDS, TimeUnit.SECONDS), stop)
        .join();
    TrialResult outcome = result.getNow(TrialResult.STOPPED);
    thread.interrupt();
    try {
      thread.join(GRACE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    box.close();
    return outcome;
  }

  /** Whether all comparisons held, even if the connector had to do without a statement. */
  boolean reachedItsEnd() {
    return reachedItsEnd;
  }

  private TrialResult judge() {
    try {
      trial.steps().run(box);
      reachedItsEnd = true;
      box.refusals().requireNone(box);
      return TrialResult.works(box.knownFaults());
    } catch (NotOffered e) {
      TrialResult skipped = TrialResult.notOffered(e.getMessage());
      return unlessDenied(
          e.getMessage(), e.serverReason().map(skipped::withServerReason).orElse(skipped));
    } catch (Unexpected e) {
      return failure(e.expected(), e.came());
    } catch (Exception e) {
      return failure(trial.claim(), describe(e));
    }
  }

  private TrialResult failure(String expected, String came) {
    if (OVERLOAD.matcher(came).find()) {
      return TrialResult.prevented("the server is busy, or out of disk space or memory; run again")
          .withServerReason(came);
    }
    return unlessDenied(came, TrialResult.fails(expected, came + box.refusals().hint(came)));
  }

  private TrialResult unlessDenied(String came, TrialResult otherwise) {
    return box.refusals()
        .missingGrant(came)
        .map(grant -> TrialResult.denied(grant).withServerReason(box.refusals().denial(came)))
        .orElse(otherwise);
  }

  private static String describe(Exception e) {
    if (e instanceof SqlFailure failure) {
      return failure.describe();
    } else if (e instanceof SfException || e instanceof ConnectFailure) {
      return e.getMessage();
    }
    return "a response that the connector cannot read (%s: %s)"
        .formatted(e.getClass().getSimpleName(), e.getMessage());
  }
}
