package org.questdbsf.spark.driver;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;

/**
 * Notices that the server goes away between two micro-batches, when no task would report it. Keeps
 * one connection from the driver on which nothing is sent, and reconnects when it closes. Connects
 * only while the stream is idle, on a thread of its own. Thread-safe.
 */
final class ServerWatch implements ConnectionEvents, AutoCloseable {
  private static final long PAUSE_MILLIS = 250;
  private static final long MAX_PAUSE_MILLIS = 8000;

  private final ServerProbe probe;
  private final BooleanSupplier idle;
  private final Semaphore closed = new Semaphore(0);
  private final Thread thread;
  private volatile boolean lost;

  ServerWatch(ServerProbe probe, String queryId, BooleanSupplier idle) {
    this.probe = probe;
    this.idle = idle;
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
      for (long pause = PAUSE_MILLIS; ; ) {
        Thread.sleep(pause);
        if (idle.getAsBoolean()) {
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
    lost = probe.attempt(this, opened::set) != null;
    try (QwpConnection connection = opened.get()) {
      if (connection != null) {
        closed.acquire();
        lost = true;
      }
      return connection != null;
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
