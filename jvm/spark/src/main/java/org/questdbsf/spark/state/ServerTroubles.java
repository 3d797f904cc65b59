package org.questdbsf.spark.state;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.questdbsf.error.CauseKind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.TlsSettings;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.Health;

/**
 * Remembers which servers cannot be reached or refuse a login, so that one query's finding can show
 * in the health of others. Each failed attempt renews such a trouble, and an answer ends it.
 *
 * <p>A server has three kinds of key in one map: for a failed attempt to connect, for a refused
 * login (which concerns only those credentials), and for a connection that was just lost.
 */
final class ServerTroubles {
  private static final int MAX_TROUBLES = 256;

  /** A trouble that no attempt has renewed for so long is no longer known to last. */
  private static final long TTL_NANOS = TimeUnit.MINUTES.toNanos(2);

  private record Trouble(Health health, long atNanos) {}

  /** The newest trouble under each key that {@link #keyOf} makes. */
  private final Map<List<Object>, Trouble> troubles = new LruMap<>(MAX_TROUBLES);

  /** A write with a wrong proxy or certificate says nothing about writes with other settings. */
  private static List<Object> serverKey(ConnectSettings settings) {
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

  private static List<Object> loginKey(ConnectSettings settings) {
    return List.of(serverKey(settings), settings.credentials());
  }

  /**
   * Wraps the server key to make a distinct key. A lost connection must not overwrite a failed
   * attempt, whose cause says more.
   */
  private static List<Object> connectionKey(ConnectSettings settings) {
    return List.of(serverKey(settings));
  }

  private static List<Object> keyOf(ConnectSettings settings, Health found) {
    if (found.causeKind() == CauseKind.LOGIN) {
      return loginKey(settings);
    }
    return found.isJustDisconnected() ? connectionKey(settings) : serverKey(settings);
  }

  /**
   * Takes an attempt that has failed, or OK for an answer. Returns whether anything has changed.
   */
  boolean recordAttempt(ConnectSettings settings, Health found, Moment now) {
    if (found.isOk()) {
      if (troubles.isEmpty()) {
        return false;
      }
      return troubles
          .keySet()
          .removeAll(List.of(serverKey(settings), loginKey(settings), connectionKey(settings)));
    }

    troubles.put(keyOf(settings, found), new Trouble(found, now.nanos()));
    return true;
  }

  /**
   * The newest failed attempt with these settings after some moment, or else a connection that was
   * lost since then. OK if neither is known. Also forgets the expired troubles.
   */
  Health of(ConnectSettings settings, Moment after, Moment now) {
    if (troubles.isEmpty()) {
      return Health.OK;
    }
    troubles.values().removeIf(trouble -> now.nanos() - trouble.atNanos > TTL_NANOS);
    Comparator<Trouble> failedAttemptsFirst =
        Comparator.comparing(trouble -> trouble.health.isJustDisconnected());
    return Stream.of(
            troubles.get(loginKey(settings)),
            troubles.get(serverKey(settings)),
            troubles.get(connectionKey(settings)))
        .filter(trouble -> trouble != null && trouble.atNanos - after.nanos() >= 0)
        .min(failedAttemptsFirst.thenComparingLong(trouble -> now.nanos() - trouble.atNanos))
        .map(Trouble::health)
        .orElse(Health.OK);
  }
}
