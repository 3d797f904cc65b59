package org.questdbsf.net;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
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

  /** Tries the servers in order, and returns the first result. */
  public <T> Optional<T> first(List<Endpoint> hosts, Attempt<T> attempt)
      throws InterruptedException {
    for (Endpoint host : hosts) {
      try {
        return Optional.of(attempt.on(host));
      } catch (ConnectFailure e) {
        failures.put(host, e);
      }
    }
    return Optional.empty();
  }

  /** Records a failure, for a caller that chooses the servers itself. */
  public void failed(Endpoint host, Kind kind, String message) {
    failures.put(host, new ConnectFailure(kind, host, 0, message, null));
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
    return failures.values().stream()
        .anyMatch(e -> e.kind() == Kind.TRANSPORT || e.kind() == Kind.ROLE_TRANSIENT);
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
