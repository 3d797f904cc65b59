package org.questdbsf.check;

import java.net.ConnectException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.CauseKind;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.PortProbe;
import org.questdbsf.net.ProxyRefusal;
import org.questdbsf.net.Server;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;

/**
 * Connects and logs in as a sender does, and sends no frame. One probe tries each server at most
 * once. Not thread-safe.
 */
public final class ServerProbe {
  /** How long a probe may take if somebody waits for its answer. */
  public static final long MILLIS = 5000;

  private static final long OTHER_SCHEME_MILLIS = 3000;
  private static final long CLOSE_MILLIS = 100;

  /**
   * Why a sender would wait.
   *
   * @param host the last server tried
   */
  public record Unreachable(String host, String cause, CauseKind causeKind) {}

  /** What a server says of itself when it accepts a connection. */
  record Greeting(Endpoint host, String role, int maxBatchBytes) {}

  private final EngineContext context = EngineContext.shared();
  private final Wait time = Wait.every(context.clock(), 0).atMost(MILLIS);
  private final HostRound round = new HostRound();
  private final ConnectSettings settings;
  private boolean connected;

  public ServerProbe(ConnectSettings settings) {
    this.settings = settings;
  }

  /** Returns nothing if a sender would not wait: it would connect, or be refused for good. */
  public static Optional<Unreachable> outage(ConnectSettings settings) throws InterruptedException {
    return tried(settings).outage();
  }

  /** As {@link #outage(ConnectSettings)}, by what this probe has found. */
  public Optional<Unreachable> outage() {
    if (connected || round.only(Kind.AUTH) || round.only(Kind.DURABLE_NOT_GRANTED)) {
      return Optional.empty();
    }
    List<Endpoint> hosts = settings.endpoints();
    return Optional.of(
        new Unreachable(
            hosts.get(hosts.size() - 1).toString(), round.describe(), round.causeKind()));
  }

  /** Connects and disconnects, and returns the probe with what it has found. */
  public static ServerProbe tried(ConnectSettings settings) throws InterruptedException {
    ServerProbe probe = new ServerProbe(settings);
    probe.hold().ifPresent(Held::close);
    return probe;
  }

  /** The refusal of the login, if a sender would wait for its secret's rotation. */
  public Optional<Unreachable> rotation() {
    return refusal().filter(any -> round.awaitsRotation());
  }

  /** Why each server has refused the login; empty if the probe has ended otherwise. */
  public Optional<Unreachable> refusal() {
    if (connected || !round.only(Kind.AUTH)) {
      return Optional.empty();
    }
    return Optional.of(
        new Unreachable(
            round.failures().get(0).endpoint().toString(), round.describe(), round.causeKind()));
  }

  /** The servers that have failed, with their causes. */
  public HostRound failures() {
    return round;
  }

  /** Connects to the first server that accepts, with a sender's patience, and stays connected. */
  public Optional<Held> hold() throws InterruptedException {
    return first(host -> new Held(host, settings));
  }

  /**
   * Returns the first server that accepts, within a few seconds for all. It tells a wrong port or
   * scheme from an outage, which takes further connections.
   */
  public Optional<Endpoint> reach() throws InterruptedException {
    return first(this::reach);
  }

  private <T> Optional<T> first(HostRound.Attempt<T> attempt) throws InterruptedException {
    Optional<T> result = round.first(Server.of(settings, context), settings.endpoints(), attempt);
    connected = result.isPresent();
    return result;
  }

  private Endpoint reach(Endpoint host) throws ConnectFailure, InterruptedException {
    int shares = settings.endpoints().size() - round.failures().size();
    try {
      return greet(host, shares).host();
    } catch (ConnectFailure e) {
      if (e.kind() != Kind.TRANSPORT || !speaksOtherScheme(e, shares)) {
        throw e;
      }
      throw ConnectFailure.misconfigured(host, "cannot use " + host + ": " + schemeAdvice(), e);
    }
  }

  /** What to do about a port of the other scheme. Credentials are never advised to leave TLS. */
  String schemeAdvice() {
    if (!settings.tls()) {
      return "this port speaks TLS; use wss:: (tls=on)";
    }
    return settings.credentials() == Credentials.NONE
        ? "this port does not speak TLS; use the port that has TLS, or ws:: (tls=off)"
        : "this port does not speak TLS; use the port that has TLS, or enable TLS on the server,"
            + " so that the credentials stay encrypted";
  }

  /** Connects to one server, within one of so many shares of the time that is left. */
  Greeting greet(Endpoint host, int shares) throws ConnectFailure, InterruptedException {
    try {
      return new SqlOverHttp(bounded(shares)).upgrade(host, same -> dial(same, bounded(shares)));
    } catch (ConnectFailure e) {
      throw PortProbe.explain(e, bounded(shares), context.clock());
    }
  }

  private static Greeting dial(Endpoint host, ConnectSettings settings)
      throws ConnectFailure, InterruptedException {
    try (QwpConnection connection = QwpConnection.open(host, settings, ConnectionEvents.IGNORED)) {
      connection.close(CLOSE_MILLIS);
      return new Greeting(host, connection.role(), connection.maxBatchBytes());
    }
  }

  /** The settings, with time-outs that end when the probe's few seconds do. */
  public ConnectSettings bounded() {
    return bounded(1);
  }

  private ConnectSettings bounded(int shares) {
    return settings.within(Math.max(1, time.millisLeft() / shares));
  }

  /**
   * With TLS on one side only, a server may close the connection silently, as a stopping server
   * does. Only a try with the other scheme distinguishes them. That try sends no credentials.
   */
  boolean speaksOtherScheme(ConnectFailure failure, int shares) throws InterruptedException {
    if (failure.httpStatus() != 0 || failure.getCause() instanceof ConnectException) {
      return false;
    }
    // A plain server may take a ClientHello for an unfinished request and use up all the time.
    ConnectSettings limited =
        settings.tls()
            ? settings.within(1 + OTHER_SCHEME_MILLIS / settings.endpoints().size())
            : bounded(shares);
    try {
      dial(failure.endpoint(), limited.withOtherScheme());
      return true;
    } catch (ConnectFailure e) {
      // TLS proxies answer plain requests with 400, so that status proves nothing.
      return settings.tls()
          ? e.kind() == Kind.AUTH || e.isOfHostName()
          : e.httpStatus() > 0 || ProxyRefusal.isOfCertificate(e.getCause());
    }
  }

  /** An idle connection, whose end shows that its server has gone. */
  public static final class Held implements AutoCloseable {
    private final Semaphore closed = new Semaphore(0);
    private final QwpConnection connection;

    private Held(Endpoint host, ConnectSettings settings)
        throws ConnectFailure, InterruptedException {
      connection = QwpConnection.open(host, settings, new Events(closed));
    }

    /** Returns whether the connection has ended within this time. */
    public boolean awaitEnd(long millis) throws InterruptedException {
      return closed.tryAcquire(millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
      connection.close();
    }
  }

  private record Events(Semaphore closed) implements ConnectionEvents {
    @Override
    public void onClosed(CloseInfo info) {
      closed.release();
    }

    @Override
    public void onReply(ServerReply reply, int bytes) {}

    @Override
    public void onWritable() {}
  }
}
