package org.questdbsf.verify;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Threads;
import org.questdbsf.verify.sandbox.OwnTables;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.trials.Trial;
import org.questdbsf.verify.trials.Trials;

/** Runs trials on one server, a few at a time, and drops the tables of each when it ends. */
final class Verification {
  /** Trials mostly wait for round trips, but each needs disk and up to four connections. */
  private static final int AT_ONCE = 3;

  /** A server may still create a table for a request whose client has gone. */
  private static final long LATE_REQUEST_MILLIS = 1500;

  private final SenderConfig config;
  private final VerifyReport report;
  private final CompletableFuture<Void> stop;
  private final ServerTables server;
  private final OwnTables tables;

  /** Why no further trial may begin, or null. */
  private volatile String obstacle;

  private volatile boolean wasCutShort;

  Verification(SenderConfig config, VerifyReport report, CompletableFuture<Void> stop) {
    this.config = config;
    this.report = report;
    this.stop = stop;
    ConnectSettings settings = config.connectSettings().within(Sandbox.PATIENCE_MILLIS);
    this.server = new ServerTables(settings);
    this.tables = OwnTables.ofNewRun(server);
  }

  void run(List<Trial> trials) throws InterruptedException {
    // A token does not show its user, whom the server's errors may name.
    ask("SELECT current_user()").ifPresent(report.anonymizer()::hide);
    report.plan(ask("SELECT build()").orElse(""), tables.prefix(), ofOtherRuns());
    int number = 0;
    for (Trial basic : Trials.basic()) {
      report.result(basic, attempt(basic, number++, true));
    }
    ExecutorService workers =
        Executors.newFixedThreadPool(AT_ONCE, work -> Threads.daemon("questdb-sf-verify", work));
    Map<Trial, CompletableFuture<TrialResult>> results = new LinkedHashMap<>();
    for (Trial trial : trials) {
      int own = number++;
      results.put(trial, CompletableFuture.supplyAsync(() -> attempt(trial, own, false), workers));
    }
    workers.shutdown();
    results.forEach((trial, result) -> report.result(trial, result.join()));
    if (wasCutShort) {
      EngineContext.shared().clock().sleep(LATE_REQUEST_MILLIS);
    }
    report.end(tables.drop(), stop.isDone());
  }

  private TrialResult attempt(Trial trial, int number, boolean isBasic) {
    if (stop.isDone()) {
      return TrialResult.STOPPED;
    } else if (obstacle != null) {
      return TrialResult.prevented(obstacle);
    }
    OwnTables own = tables.ofTrial(number);
    TrialRun run = new TrialRun(trial, new Sandbox(config, own));
    TrialResult result = run.until(stop);
    if (!run.reachedItsEnd() && result.needsAttention()) {
      wasCutShort = true;
      if (isBasic) {
        obstacle = "it requires the feature " + trial.name();
      }
    }
    if (!own.drop().isEmpty() && obstacle == null) {
      obstacle =
          "the tables of the feature %s could not be dropped, so no more were created"
              .formatted(trial.name());
    }
    return result;
  }

  /** Empty if SQL fails, which the first trial reports. */
  private Optional<String> ask(String query) {
    try {
      return server.query(query).rows().stream()
          .findFirst()
          .map(row -> row.get(0))
          .map(Object::toString);
    } catch (SfException e) {
      return Optional.empty();
    }
  }

  private List<String> ofOtherRuns() {
    try {
      return tables.ofAllRuns();
    } catch (SfException e) {
      return List.of(); // the first trial reports that tables cannot be listed
    }
  }
}
