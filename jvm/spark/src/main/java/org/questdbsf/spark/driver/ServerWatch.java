package org.questdbsf.spark.driver;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;

/**
 * Notices that the server goes away when no task would report it: between two micro-batches, and on
 * a cluster while tasks wait. Keeps one connection from the driver on which nothing is sent, and
 * reconnects when it closes. Works on a thread of its own. Thread-safe.
 */
final class ServerWatch implements ConnectionEvents, AutoCloseable {
  private static final long PAUSE_MILLIS = 250;
  private static final long MAX_PAUSE_MILLIS = 8000;

  /** The stream that is watched for. */
  interface Stream {
    /** Whether the watch should connect now, if it has no connection. */
    boolean needsWatch();

    /** Whether it has ended. Spark does not announce that if the whole session stops. */
    boolean ended();

    /** Receives the result of each attempt: null if a server has answered. */
    void attempted(ServerProbe.Away away);
  }

  private final ServerProbe probe;
  private final Stream stream;
  private final Semaphore closed = new Semaphore(0);
  private final Thread thread;
  private volatile boolean lost;

  ServerWatch(ServerProbe probe, String queryId, Stream stream) {
    this.probe = probe;
    this.stream = stream;
    this.thread = new Thread(this::run, "questdb-sf-watch-" + queryId);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Whether the connection has closed or failed, and no server has answered since. */
  boolean lost() {
    return lost;
  }

  /** Records that a server has answered someone else. */
  void answered() {
    lost = false;
  }

  private void run() {
    try {
      for (long pause = PAUSE_MILLIS; !stream.ended(); ) {
        Thread.sleep(pause);
        if (stream.needsWatch()) {
          pause = hold() ? PAUSE_MILLIS : Math.min(2 * pause, MAX_PAUSE_MILLIS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the query has ended
    }
  }

  /** Connects, and waits until the connection closes. Returns false if there was none. */
  private boolean hold() throws InterruptedException {
    AtomicReference<QwpConnection> opened = new AtomicReference<>();
    ServerProbe.Away away = probe.attempt(this, opened::set);
    lost = away != null;
    try (QwpConnection connection = opened.get()) {
      stream.attempted(away);
      if (connection == null) {
        return false;
      }
      boolean over = false;
      while (!over) {
        over = closed.tryAcquire(MAX_PAUSE_MILLIS, TimeUnit.MILLISECONDS) || stream.ended();
      }
      lost = true;
      return true;
    }
  }

  @Override
  public void onClosed(CloseInfo info) {
    closed.release();
  }

  @Override
  public void onReply(ServerReply reply, int bytes) {}

  @Override
  public void onWritable() {}

  @Override
  public void close() {
    thread.interrupt();
  }
}
