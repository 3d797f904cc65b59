package org.questdbsf.spark.monitor.watch;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.net.Backoff;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Server;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Threads;
import org.questdbsf.spark.report.Health;
import org.questdbsf.status.SenderState;

/**
 * Notices that the server goes away when no task would report it: between two micro-batches, and on
 * a cluster while tasks wait. The streams that write to the same server with the same login share
 * one connection from the driver, on which nothing is sent, and which a thread reopens when it
 * closes. Thread-safe.
 */
public final class ServerWatch {
  private static final long PAUSE_MILLIS = 250;
  private static final long MAX_PAUSE_MILLIS = 8000;

  /** A stream that is watched for. */
  public interface Stream {
    ConnectSettings settings();

    /** Whether the watch should connect now, if it has no connection. */
    boolean needsWatch();

    /** Whether the stream has ended. Spark does not announce that if the whole session stops. */
    boolean ended();

    /** Learns that the connection has closed. */
    void lost();

    /**
     * Receives the result of each attempt: OK if a server has accepted the login.
     *
     * @param refused whether the servers answer, and refuse the login
     */
    void attempted(Health found, boolean refused);
  }

  private final List<Stream> streams = new CopyOnWriteArrayList<>();
  private final AtomicInteger refusals = new AtomicInteger(); // of the login, in a row
  private volatile Health found = Health.OK;
  private Thread thread; // runs while there are streams

  /** The watch of the server that these settings lead to. */
  public static ServerWatch of(ConnectSettings settings) {
    return Server.of(settings, EngineContext.shared()).part(ServerWatch.class, ServerWatch::new);
  }

  /** Watches for a stream until it ends or is removed. */
  public synchronized void add(Stream stream) {
    streams.add(stream);
    if (streams.size() == 1) {
      found = Health.OK;
      thread = Threads.daemon("questdb-sf-watch", this::run);
      thread.start();
    }
  }

  public synchronized void remove(Stream stream) {
    if (streams.remove(stream) && streams.isEmpty()) {
      thread.interrupt();
    }
  }

  private void run() {
    try {
      long failures = 0;
      while (hasStreams()) {
        EngineContext.shared()
            .clock()
            .sleep(Backoff.doubled(PAUSE_MILLIS, MAX_PAUSE_MILLIS, failures));
        Stream needy = streams.stream().filter(Stream::needsWatch).findFirst().orElse(null);
        if (needy != null) {
          failures = hold(needy.settings()) ? 0 : failures + 1;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the last stream has ended
    }
  }

  private boolean hasStreams() {
    streams.stream().filter(Stream::ended).forEach(this::remove);
    return !streams.isEmpty();
  }

  private Health failed(ServerProbe.Unreachable why, Clock clock) {
    Health before = found;
    Instant since = before.isOk() ? clock.now() : before.since();
    return new Health(
        SenderState.Kind.RECONNECTING,
        since,
        why.cause(),
        why.causeKind(),
        why.host(),
        before.attempts() + 1);
  }

  /**
   * Connects, and waits until the connection closes or a refused login has rested. Returns false in
   * an outage.
   */
  private boolean hold(ConnectSettings settings) throws InterruptedException {
    Clock clock = EngineContext.shared().clock();
    ServerProbe probe = new ServerProbe(settings);
    LoginRest rest = new LoginRest(settings.credentials(), refusals.get(), clock);
    try (ServerProbe.Held connection = probe.hold().orElse(null)) {
      boolean refused = probe.refusal().isPresent();
      Health now =
          probe.refusal().or(probe::outage).map(why -> failed(why, clock)).orElse(Health.OK);
      found = now;
      refusals.updateAndGet(earlier -> refused ? earlier + 1 : 0);
      streams.forEach(stream -> stream.attempted(now, refused));
      while (refused && !rest.isOver() && hasStreams()) {
        clock.sleep(PAUSE_MILLIS);
      }
      if (connection == null) {
        return refused;
      }
      boolean over = false;
      while (!over) {
        over = connection.awaitEnd(MAX_PAUSE_MILLIS) || !hasStreams();
      }
      streams.forEach(Stream::lost);
      return true;
    }
  }
}
