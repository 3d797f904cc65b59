package org.questdbsf.verify;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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
        TrialResult.fails("an end within " + LIMIT_SECONDS + " s", "the trial was still waiting");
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
      return unlessDenied(e.getMessage(), TrialResult.notOffered(e.getMessage()));
    } catch (Unexpected e) {
      return unlessDenied(
          e.came(), TrialResult.fails(e.expected(), e.came() + box.refusals().hint(e.came())));
    } catch (Exception e) {
      String came = describe(e);
      return unlessDenied(came, TrialResult.fails(trial.claim(), came + box.refusals().hint(came)));
    }
  }

  private TrialResult unlessDenied(String came, TrialResult otherwise) {
    return box.refusals().missingGrant(came).map(TrialResult::denied).orElse(otherwise);
  }

  private static String describe(Exception e) {
    if (e instanceof SqlFailure failure) {
      return failure.describe();
    } else if (e instanceof SfException || e instanceof ConnectFailure) {
      return e.getMessage();
    }
    return "an answer that the connector cannot read (%s: %s)"
        .formatted(e.getClass().getSimpleName(), e.getMessage());
  }
}
