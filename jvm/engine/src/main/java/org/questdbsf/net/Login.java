package org.questdbsf.net;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.ConnectFailure.Kind;

/**
 * Gives each request to one host its credentials, and bridges the rotation of a secret.
 * Thread-safe.
 *
 * <p>A server and a file never change at the same instant. So if a secret {@linkplain
 * Credentials#rotates rotates} and has worked, its refusals {@linkplain
 * ConnectFailure#awaitsRotation await the rotation} for five minutes. A server may lock an account
 * that fails often, so meanwhile a refused secret is sent again only after a pause. All other
 * requests of this process get the last refusal without reaching the server. Each still reads the
 * file, and a new secret is sent at once.
 *
 * <p>Refusals are kept by path, because a gateway may refuse SQL and still take rows.
 */
public final class Login {

  /** How long a caller that awaits a rotation pauses at most, so that it soon sees a new secret. */
  public static final long POLL_MILLIS = 500;

  private static final long WAIT_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final int UNAUTHORIZED = 401;
  private static final String NOTE =
      " (these credentials worked before, so the secret may be rotating; the connector retries as"
          + " in an outage, for at most five minutes; by default, a batch read or a catalog lookup"
          + " waits 30 seconds)";

  /** A request that logs in. */
  public interface Request<T> {
    /** Sends it with this header, which may be null. */
    T send(String authorization) throws ConnectFailure, InterruptedException;
  }

  /** The failed logins at one path since its last success. Times are clock nanoseconds. */
  private static final class Refusals {
    long first;
    long last;
    long nextTry;
    String tried; // a secret; null if its file could not be read
    ConnectFailure failure;
  }

  private final Server server;
  private final Endpoint endpoint;
  private final String sqlPath;
  private final Map<String, Refusals> byPath = new HashMap<>();

  private Login(Server server, Endpoint endpoint, String sqlPath) {
    this.server = server;
    this.endpoint = endpoint;
    this.sqlPath = sqlPath;
  }

  /** Sends a request to a path of a host, unless that path has just refused the same secret. */
  public static <T> T send(
      Server server, Endpoint host, ConnectSettings settings, String path, Request<T> request)
      throws ConnectFailure, InterruptedException {
    Credentials credentials = settings.credentials();
    if (!credentials.rotates()) {
      return request.send(credentials.resolve(host));
    }
    return of(server, host, settings.sqlPath()).attempt(credentials, path, request);
  }

  /** Whether a host refuses SQL during a rotation. Further statements then cost it no login. */
  public static boolean sqlAwaitsRotation(Server server, Endpoint host, String sqlPath) {
    return of(server, host, sqlPath).isAwaited(sqlPath);
  }

  private static Login of(Server server, Endpoint host, String sqlPath) {
    return server.host(host).part(Login.class, () -> new Login(server, host, sqlPath));
  }

  private synchronized boolean isAwaited(String path) {
    Refusals known = byPath.get(path);
    return known != null && server.clock.nanoTime() - known.first < WAIT_NANOS;
  }

  private <T> T attempt(Credentials credentials, String path, Request<T> request)
      throws ConnectFailure, InterruptedException {
    String authorization;
    try {
      authorization = credentials.resolve(endpoint);
    } catch (ConnectFailure e) { // a file may be missing or empty while it is replaced
      throw server.hasWorked() ? refused(path, null, e) : e;
    }
    takeTurn(path, authorization);
    try {
      T result = request.send(authorization);
      accepted(path);
      return result;
    } catch (ConnectFailure e) {
      if (mayBeRotation(path, e)) {
        throw refused(path, authorization, e);
      }
      returnTurn(path);
      throw e;
    }
  }

  /** A 403 for SQL is a missing grant, and at a path that has never worked it is a proxy's rule. */
  private boolean mayBeRotation(String path, ConnectFailure failure) {
    boolean unauthorized = failure.httpStatus() == UNAUTHORIZED;
    if (failure.kind() != Kind.AUTH) {
      return false;
    } else if (path.equals(sqlPath)) {
      return unauthorized && server.hasServed(path);
    }
    return unauthorized ? server.hasWorked() : server.hasServed(path);
  }

  private synchronized void takeTurn(String path, String authorization) throws ConnectFailure {
    if (!isAwaited(path)) {
      return;
    }
    Refusals known = byPath.get(path);
    long now = server.clock.nanoTime();
    if (Objects.equals(authorization, known.tried) && now - known.nextTry < 0) {
      throw known.failure.awaitingRotation(NOTE);
    }
    known.tried = authorization;
    known.nextTry = now + PAUSE_NANOS;
  }

  /** The login was not judged, perhaps because the server is restarting with the new secret. */
  private synchronized void returnTurn(String path) {
    if (byPath.containsKey(path)) {
      byPath.get(path).nextTry = server.clock.nanoTime();
    }
  }

  /**
   * A success after a refusal ends the rotation for all paths, so the next one gets its full time.
   * A new WebSocket's tables must be checked, so SQL then gets a real try as well.
   */
  private synchronized void accepted(String path) {
    if (byPath.containsKey(path)) {
      byPath.clear();
    } else {
      byPath.remove(sqlPath);
    }
  }

  private synchronized ConnectFailure refused(String path, String tried, ConnectFailure failure) {
    long now = server.clock.nanoTime();
    Refusals known = byPath.get(path);
    if (known == null || now - known.last >= WAIT_NANOS) { // an idle process saw no rotation end
      known = new Refusals();
      known.first = now;
      byPath.put(path, known);
    }
    known.last = now;
    known.nextTry = now + PAUSE_NANOS;
    known.tried = tried;
    known.failure = failure;
    if (!path.equals(sqlPath) && byPath.containsKey(sqlPath)) {
      byPath.get(sqlPath).nextTry = now + 2 * PAUSE_NANOS; // the WebSocket's tries serve for both
    }
    return now - known.first < WAIT_NANOS ? failure.awaitingRotation(NOTE) : failure;
  }
}
