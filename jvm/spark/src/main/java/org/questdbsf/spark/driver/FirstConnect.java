package org.questdbsf.spark.driver;

import java.net.ConnectException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.PortProbe;
import org.questdbsf.net.Server;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.SchemeProbe;
import org.questdbsf.runtime.EngineContext;

/**
 * The driver's first connect of a run: one attempt per server within a few seconds. Distinguishes
 * an outage from settings that can never work.
 */
final class FirstConnect {
  private static final long ATTEMPT_MILLIS = 5000;
  private static final long PLAIN_PROBE_MILLIS = 3000;
  private static final long CLOSE_MILLIS = 100;

  private final ConnectSettings settings;
  private final long deadline =
      EngineContext.shared().clock().nanoTime() + TimeUnit.MILLISECONDS.toNanos(ATTEMPT_MILLIS);
  private final HostRound round = new HostRound();

  FirstConnect(ConnectSettings settings) {
    this.settings = settings;
  }

  /** Returns the first server that accepts a connection, if any. */
  Optional<Endpoint> reach() throws InterruptedException {
    return round.first(
        Server.of(settings, EngineContext.shared()), settings.endpoints(), this::attempt);
  }

  private Endpoint attempt(Endpoint endpoint) throws ConnectFailure, InterruptedException {
    int shares = settings.endpoints().size() - round.failures().size();
    try {
      return new SqlOverHttp(bounded(shares))
          .upgrade(endpoint, host -> open(host, bounded(shares)));
    } catch (ConnectFailure e) {
      ConnectFailure found = PortProbe.explain(e, bounded(shares), EngineContext.shared().clock());
      throw speaksOtherScheme(found, shares) ? wrongScheme(found) : found;
    }
  }

  private static Endpoint open(Endpoint endpoint, ConnectSettings bounded)
      throws ConnectFailure, InterruptedException {
    try (QwpConnection connection =
        QwpConnection.open(endpoint, bounded, ConnectionEvents.IGNORED)) {
      connection.close(CLOSE_MILLIS);
      return endpoint;
    }
  }

  /** Returns the settings with timeouts limited to a share of the remaining time. */
  ConnectSettings bounded(int shares) {
    long left = TimeUnit.NANOSECONDS.toMillis(deadline - EngineContext.shared().clock().nanoTime());
    return settings.within(Math.max(1, left / shares));
  }

  private boolean speaksOtherScheme(ConnectFailure failure, int shares)
      throws InterruptedException {
    boolean ended =
        failure.kind() == Kind.TRANSPORT
            && failure.httpStatus() == 0
            && !(failure.getCause() instanceof ConnectException);
    if (!ended) {
      return false;
    }
    // A plain server may take a ClientHello for an unfinished request and use up all the time.
    ConnectSettings probe =
        settings.tls()
            ? settings.within(1 + PLAIN_PROBE_MILLIS / settings.endpoints().size())
            : bounded(shares);
    return SchemeProbe.speaksOther(failure.endpoint(), probe);
  }

  private ConnectFailure wrongScheme(ConnectFailure failure) {
    Endpoint endpoint = failure.endpoint();
    String advice =
        settings.tls()
            ? "does not speak TLS; use ws:: (tls=off)"
            : "speaks TLS; use wss:: (tls=on)";
    return ConnectFailure.misconfigured(
        endpoint, "cannot use " + endpoint + ": this port " + advice, failure);
  }

  /** Each server's answer, in one line. */
  String failures() {
    return round.describe();
  }

  /**
   * Throws if waiting cannot help: a refused login, durable acknowledgements that no server grants,
   * or (unless configured to wait) settings that fit no server.
   */
  void throwIfPermanent(boolean waits) {
    for (ConnectFailure e : round.failures()) {
      if (e.kind() == Kind.AUTH) {
        throw new SfException(ErrorCode.AUTH_FAILED, e.getMessage(), e);
      }
    }
    if (round.only(Kind.DURABLE_NOT_GRANTED)) {
      throw new SfException(
          ErrorCode.DURABLE_ACK_UNAVAILABLE,
          "commit_on=durable, but no server grants durable acknowledgements: "
              + failures()
              + ". Set request_durable_ack to what the server grants, or use commit_on=ack.");
    }
    if (round.only(Kind.MISCONFIGURED, Kind.VERSION, Kind.WRONG_PORT) && !waits) {
      throw misconfigured();
    }
  }

  private SfException misconfigured() {
    ConnectFailure first = round.failures().get(0);
    if (first.getCause() instanceof SfException e && e.code() == ErrorCode.SECRET_UNRESOLVED) {
      return new SfException(e.code(), withAdvice(e.detail()), first);
    }
    boolean waitMayHelp = !round.only(Kind.WRONG_PORT);
    String message = waitMayHelp ? withAdvice(failures()) : failures() + ".";
    return new SfException(ErrorCode.CONNECT_FAILED, message, first);
  }

  private static String withAdvice(String fault) {
    return fault.replaceFirst("\\.$", "")
        + ". To start anyway and wait until a server can be reached, set"
        + " initial_connect=wait.";
  }
}
