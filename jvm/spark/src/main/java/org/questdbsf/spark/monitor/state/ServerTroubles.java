package org.questdbsf.spark.monitor.state;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.error.CauseKind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.TlsSettings;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.Health;

/**
 * Remembers which servers cannot be reached or refuse a login, so that one query's finding can show
 * in the health of others. Each failed attempt renews such a trouble, and an answer ends it.
 */
final class ServerTroubles {
  private static final int MAX_TROUBLES = 256;

  /** A trouble that no attempt has renewed for so long is no longer known to last. */
  private static final long TTL_NANOS = TimeUnit.MINUTES.toNanos(2);

  private enum Kind {
    CONNECT_FAILED,
    LOGIN_REFUSED,
    /** Kept apart, so that it does not overwrite a failed attempt, whose cause says more. */
    CONNECTION_LOST
  }

  /** Only a refused login has credentials, since it does not concern other logins. */
  private record Key(Kind kind, List<Object> server, @Nullable Credentials credentials) {}

  private record Trouble(Health health, long firstNanos, long atNanos) {}

  /** The newest trouble under each key that {@link #keyOf} makes. */
  private final Map<Key, Trouble> troubles = new LruMap<>(MAX_TROUBLES);

  /**
   * Includes the TLS and proxy settings, because a failure with wrong ones says nothing about other
   * writes.
   */
  private static List<Object> serverOf(ConnectSettings settings) {
    TlsSettings tls = settings.tlsSettings();
    // Unlike List.of, Arrays.asList allows nulls.
    return Arrays.asList(
        Set.copyOf(settings.endpoints()),
        settings.tls(),
        tls.verify(),
        tls.roots(),
        tls.client(),
        settings.route(),
        settings.tiers());
  }

  private static Key connectFailedKey(ConnectSettings settings) {
    return new Key(Kind.CONNECT_FAILED, serverOf(settings), /* credentials= */ null);
  }

  private static Key loginRefusedKey(ConnectSettings settings) {
    return new Key(Kind.LOGIN_REFUSED, serverOf(settings), settings.credentials());
  }

  private static Key connectionLostKey(ConnectSettings settings) {
    return new Key(Kind.CONNECTION_LOST, serverOf(settings), /* credentials= */ null);
  }

  private static Key keyOf(ConnectSettings settings, Health found) {
    if (found.causeKind() == CauseKind.LOGIN) {
      return loginRefusedKey(settings);
    }
    return found.isJustDisconnected() ? connectionLostKey(settings) : connectFailedKey(settings);
  }

  /**
   * Records a failed attempt, or clears the server's troubles if {@code found} is OK. Returns
   * whether anything has changed.
   */
  boolean recordAttempt(ConnectSettings settings, Health found, Moment now) {
    if (found.isOk()) {
      if (troubles.isEmpty()) {
        return false;
      }
      return troubles
          .keySet()
          .removeAll(
              List.of(
                  connectFailedKey(settings),
                  loginRefusedKey(settings),
                  connectionLostKey(settings)));
    }

    Key key = keyOf(settings, found);
    Trouble known = troubles.get(key);
    troubles.put(
        key, new Trouble(found, known == null ? now.nanos() : known.firstNanos, now.nanos()));
    return true;
  }

  /** Whether attempts to connect fail, and the first of them failed after this time. */
  boolean beganToFailAfter(ConnectSettings settings, long nanos) {
    Trouble trouble = troubles.isEmpty() ? null : troubles.get(connectFailedKey(settings));
    return trouble != null && trouble.firstNanos - nanos > 0;
  }

  /**
   * The newest failed attempt with these settings after some moment, or else a connection that was
   * lost since then. OK if neither is known. Also forgets the expired troubles.
   */
  Health healthSince(ConnectSettings settings, Moment after, Moment now) {
    if (troubles.isEmpty()) {
      return Health.OK;
    }
    troubles.values().removeIf(trouble -> now.nanos() - trouble.atNanos > TTL_NANOS);
    Comparator<Trouble> failedAttemptsFirst =
        Comparator.comparing(trouble -> trouble.health.isJustDisconnected()); // false sorts first
    Comparator<Trouble> newestFirst =
        Comparator.comparingLong(trouble -> now.nanos() - trouble.atNanos);
    return Stream.of(
            troubles.get(loginRefusedKey(settings)),
            troubles.get(connectFailedKey(settings)),
            troubles.get(connectionLostKey(settings)))
        .filter(trouble -> trouble != null && trouble.atNanos - after.nanos() >= 0)
        .min(failedAttemptsFirst.thenComparing(newestFirst))
        .map(Trouble::health)
        .orElse(Health.OK);
  }
}
