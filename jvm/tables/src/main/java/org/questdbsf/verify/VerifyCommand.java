package org.questdbsf.verify;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.runtime.Threads;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.trials.Trial;
import org.questdbsf.verify.trials.Trials;

/**
 * Verifies the server in {@code QDB_CLIENT_CONF}, and prints a {@link VerifyReport}.
 *
 * <p>The first line of standard input is the request, as in {@code {"only": ["keys"], "anonymous":
 * true}}. The end of that input stops the run, and so does a signal. Either way it drops its
 * tables.
 */
public final class VerifyCommand {
  private VerifyCommand() {}

  /** Runs the request. The report has the outcome, and the exit status does not. */
  public static void main(String[] args)
      throws IOException, JsonReader.MalformedJsonException, InterruptedException {
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    Map<?, ?> request = (Map<?, ?>) JsonReader.read(input.readLine());
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    var report = new VerifyReport(out, (Boolean) request.get("anonymous"));
    var stop = new CompletableFuture<Void>();
    var ended = new CompletableFuture<Void>();
    Runnable onSignal =
        () -> {
          stop.complete(null);
          ended.join();
        };
    Runtime.getRuntime().addShutdownHook(Threads.daemon("questdb-sf-verify-signal", onSignal));
    Threads.daemon("questdb-sf-verify-input", () -> stopAtEnd(input, stop)).start();
    try {
      List<Trial> trials = Trials.named((List<?>) request.get("only"));
      new Verification(reach(settings(report)), report, stop).run(trials);
    } catch (SfException e) {
      report.error(e);
    } finally {
      ended.complete(null);
    }
    System.exit(0);
  }

  private static void stopAtEnd(BufferedReader input, CompletableFuture<Void> stop) {
    try {
      input.transferTo(Writer.nullWriter());
    } catch (IOException e) {
      // An input that is broken has ended too.
    }
    stop.complete(null);
  }

  private static SenderConfig settings(VerifyReport report) {
    try {
      SenderConfig config = SenderConfig.fromEnvironment();
      report.anonymizer().hideNamesIn(config);
      return config;
    } catch (SfException e) {
      if (!report.isAnonymous()) {
        throw e;
      }
      // The message may quote any part of the text.
      throw new SfException(
          e.code(), "the connect string is invalid; run without --json to see why.", e);
    }
  }

  /** Keeps to the first host that takes rows, because the others need not have its tables. */
  private static SenderConfig reach(SenderConfig config) throws InterruptedException {
    try {
      config.credentials().resolve(config.endpoints().get(0));
    } catch (ConnectFailure e) {
      if (e.getCause() instanceof SfException unresolved) {
        throw unresolved;
      }
    }
    ServerProbe probe = new ServerProbe(Sandbox.connectionOf(config).connectSettings());
    Optional<Endpoint> host = probe.reach();
    if (host.isEmpty()) {
      boolean refused = probe.failures().only(ConnectFailure.Kind.AUTH);
      throw new SfException(
          refused ? ErrorCode.AUTH_FAILED : ErrorCode.CONNECT_FAILED,
          "no feature was tested: %s. Run `questdb-sf check` for a fix."
              .formatted(probe.failures().describe()));
    }
    return config.with(ConnectKey.ADDR, host.get().toString());
  }
}
