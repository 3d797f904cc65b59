package org.questdbsf.spark;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** A TCP proxy that tests can stop and restart, and whose connections they can cut. */
public final class Relay implements AutoCloseable {
  private final int target;
  private final int port;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private volatile ServerSocket listening;
  private volatile CompletableFuture<Void> accepting;

  /** A relay that is down. */
  public Relay(int target) {
    this.target = target;
    this.port = freePort();
  }

  /** Below the ephemeral range, or an outgoing connection could take it while the relay is down. */
  private static int freePort() {
    while (true) {
      try (ServerSocket free = bind(ThreadLocalRandom.current().nextInt(12_000, 20_000))) {
        return free.getLocalPort();
      } catch (BindException e) {
        continue; // in use
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static ServerSocket bind(int port) throws IOException {
    ServerSocket socket = new ServerSocket();
    socket.setReuseAddress(true);
    socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    return socket;
  }

  public int port() {
    return port;
  }

  public Relay up() {
    try {
      listening = bind(port);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ServerSocket from = listening;
    accepting = CompletableFuture.runAsync(() -> accept(from), Relay::start);
    return this;
  }

  /** Refuses connections from now on and cuts those that are open. */
  public void down() {
    try {
      listening.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    accepting.join(); // the port is bound until its thread has left accept()
    cut();
  }

  /** Resets all connections. */
  public void cut() {
    for (Socket socket : open) {
      try {
        socket.setSoLinger(true, 0);
        socket.close();
      } catch (IOException e) {
        open.remove(socket); // its own thread was quicker
      }
    }
  }

  private void accept(ServerSocket from) {
    while (true) {
      try {
        Socket near = from.accept();
        Socket far = new Socket(InetAddress.getLoopbackAddress(), target);
        open.add(near);
        open.add(far);
        start(() -> copy(near, far));
        start(() -> copy(far, near));
      } catch (IOException e) {
        return; // taken down
      }
    }
  }

  private void copy(Socket from, Socket to) {
    byte[] buffer = new byte[64 << 10];
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        out.write(buffer, 0, n);
      }
    } catch (IOException e) {
      // cut
    } finally {
      open.remove(from);
      open.remove(to);
    }
  }

  private static void start(Runnable work) {
    Thread thread = new Thread(work, "relay");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() {
    if (listening != null) {
      down();
    }
  }
}
