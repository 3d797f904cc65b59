package org.questdbsf.net;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.CauseKind;
import org.questdbsf.net.ConnectFailure.Kind;

/**
 * Tries each server once and collects the failures, so that the caller can tell an outage from
 * wrong settings. Not thread-safe.
 */
public final class HostRound {
  /** An attempt on one server. Its result is not null. */
  public interface Attempt<T> {
    /** Makes the attempt. */
    T on(Endpoint host) throws ConnectFailure, InterruptedException;
  }

  private final Map<Endpoint, ConnectFailure> failures = new LinkedHashMap<>();

  private boolean mayPass;

  /** Tries the hosts in order, but those that have just failed last. Returns the first result. */
  public <T> Optional<T> first(Server server, List<Endpoint> hosts, Attempt<T> attempt)
      throws InterruptedException {
    for (Endpoint endpoint : server.byHealth(hosts)) {
      Server.Host host = server.host(endpoint);
      long began = server.clock.nanoTime();
      try {
        T result = attempt.on(endpoint);
        host.answered();
        return Optional.of(result);
      } catch (ConnectFailure e) {
        failures.put(endpoint, e);
        if (e.kind() == Kind.TRANSPORT && e.httpStatus() == 0) {
          host.failed(began);
          mayPass |= host.hasWorked(); // otherwise the address is probably wrong
        } else {
          mayPass |= e.kind() == Kind.TRANSPORT || e.kind() == Kind.ROLE_TRANSIENT;
        }
      }
    }
    return Optional.empty();
  }

  /** Records a failure, for a caller that chooses the servers itself. */
  public void failed(Endpoint host, Kind kind, String message) {
    failures.put(host, new ConnectFailure(kind, host, 0, message, null));
  }

  /** Records a failure as it is. */
  public void failed(ConnectFailure failure) {
    failures.put(failure.endpoint(), failure);
  }

  /** The failures, in the order of the attempts. */
  public List<ConnectFailure> failures() {
    return List.copyOf(failures.values());
  }

  /** Whether every server failed in one of these ways. */
  public boolean only(Kind... kinds) {
    return failures.values().stream().map(ConnectFailure::kind).allMatch(Set.of(kinds)::contains);
  }

  /** Whether another round may succeed with the same settings. */
  public boolean mayPass() {
    return mayPass || awaitsRotation();
  }

  /** Whether some server's failure {@linkplain ConnectFailure#awaitsRotation awaits a rotation}. */
  public boolean awaitsRotation() {
    return failures.values().stream().anyMatch(ConnectFailure::awaitsRotation);
  }

  /** The pause after this round, for a caller whose back-off asks for so many milliseconds. */
  public long pauseMillis(long backoff) {
    return awaitsRotation() ? Login.POLL_MILLIS : backoff;
  }

  /** All failures as one, with the cause of the first. It is AUTH only if all of them are. */
  ConnectFailure asOne() {
    ConnectFailure first = failures().get(0);
    Kind kind = only(first.kind()) ? first.kind() : Kind.TRANSPORT;
    return new ConnectFailure(
            kind, first.endpoint(), first.httpStatus(), describe(), first.getCause())
        .causedBy(causeKind());
  }

  /** The kind of all failures together. */
  public CauseKind causeKind() {
    return failures.values().stream()
        .map(ConnectFailure::causeKind)
        .reduce(CauseKind.OTHER, CauseKind::and);
  }

  /** Each server's failure, in one line. */
  public String describe() {
    return failures.values().stream().map(Throwable::getMessage).collect(Collectors.joining("; "));
  }

  /** As {@link #describe}, for messages that may not name their server. */
  public String describeByHost() {
    return failures.values().stream()
        .map(e -> e.endpoint() + ": " + e.getMessage())
        .collect(Collectors.joining("; "));
  }
}
