package org.questdbsf.spark.write.task;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A loopback relay that spoils the next commits: a message to the marker table, or an INSERT
 * ATOMIC.
 */
public final class CommitRelay implements AutoCloseable {
  public enum Fault {
    /** The server gets the commit, and the client loses its connection. */
    LOSE_ANSWER,
    /** Both lose their connection. */
    DROP,
    /** The client loses its connection, and the commit waits for {@link #deliverDelayed}. */
    DELAY
  }

  private record Delayed(Socket server, byte[] commit, Thread answers) {}

  public final Queue<Fault> faults = new ConcurrentLinkedQueue<>();

  /** Runs after the next fault, before the client notices it. */
  public volatile Runnable meanwhile = () -> {};

  /** Runs once, before the next frame with a user's rows but the first goes to the server. */
  public volatile Work betweenFrames = () -> {};

  /** Changes the head of each HTTP request. */
  public volatile UnaryOperator<String> requests = text -> text;

  /** Whether the next connection that sends a marker gets no answer any more. */
  public final AtomicBoolean silencesNext = new AtomicBoolean();

  /** The HTTP requests that get the status 504. */
  public volatile Predicate<String> timesOut = request -> false;

  private final AtomicInteger frames = new AtomicInteger();
  private final int serverPort;
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
  private final Queue<Delayed> delayed = new ConcurrentLinkedQueue<>();
  private volatile boolean isDown;

  CommitRelay(int serverPort) throws IOException {
    this.serverPort = serverPort;
    start(this::accept);
  }

  public String addr() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Ends each connection at its next request, or stops doing so. */
  public void down(boolean down) {
    isDown = down;
  }

  /** Sends the delayed commits, and waits for the server's answers. */
  public void deliverDelayed() throws IOException, InterruptedException {
    for (Delayed next; (next = delayed.poll()) != null; ) {
      next.server.getOutputStream().write(next.commit);
      next.answers.join();
    }
  }

  public interface Work {
    void run() throws IOException, InterruptedException;
  }

  private static Thread start(Work work) {
    Thread thread =
        new Thread(() -> {
          try {
            work.run();
          } catch (IOException | InterruptedException ended) {
            // one side has closed its connection
          }
        });
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private void accept() throws IOException {
    while (true) {
      Socket client = listener.accept();
      Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
      for (Socket socket : List.of(client, server)) {
        socket.setTcpNoDelay(true);
        sockets.add(socket);
      }
      AtomicBoolean isSpoiled = new AtomicBoolean();
      Thread answers = start(() -> answer(server, client, isSpoiled));
      start(() -> request(client, server, isSpoiled, answers));
    }
  }

  /** Ends with the answer to a spoiled commit. */
  private static void answer(Socket server, Socket client, AtomicBoolean isSpoiled)
      throws IOException {
    byte[] buffer = new byte[1 << 16];
    for (int read; (read = server.getInputStream().read(buffer)) >= 0 && !isSpoiled.get(); ) {
      client.getOutputStream().write(buffer, 0, read);
    }
    server.close();
    if (!isSpoiled.get()) {
      client.close();
    }
  }

  private void request(Socket client, Socket server, AtomicBoolean isSpoiled, Thread answers)
      throws IOException, InterruptedException {
    boolean keepsServer = false;
    try (client) {
      DataInputStream in = new DataInputStream(new BufferedInputStream(client.getInputStream()));
      boolean isWebSocket = false;
      while (true) {
        ByteArrayOutputStream raw = new ByteArrayOutputStream();
        String text = isWebSocket ? readFrame(in, raw) : readHead(in, raw);
        if (isDown) {
          return;
        } else if (!isWebSocket && timesOut.test(text)) {
          String answer = "HTTP/1.1 504 Gateway Timeout\r\nContent-Length: 0\r\n\r\n";
          client.getOutputStream().write(answer.getBytes(StandardCharsets.ISO_8859_1));
          continue;
        } else if (!isWebSocket) {
          raw.reset();
          raw.writeBytes(requests.apply(text).getBytes(StandardCharsets.ISO_8859_1));
        }
        if (text.startsWith("QWP1") && silencesNext.getAndSet(false)) {
          in.transferTo(OutputStream.nullOutputStream());
        }
        if (text.startsWith("QWP1")
            && !text.contains("questdb_sf_")
            && frames.incrementAndGet() > 1) {
          Work once = betweenFrames;
          betweenFrames = () -> {};
          once.run();
        }
        boolean isCommit = text.contains(isWebSocket ? "questdb_sf_commits" : "INSERT+ATOMIC");
        isWebSocket |= text.startsWith("GET /write/") || text.startsWith("GET /read/");
        Fault fault = isCommit ? faults.poll() : null;
        isSpoiled.set(fault != null);
        if (fault == null || fault == Fault.LOSE_ANSWER) {
          raw.writeTo(server.getOutputStream());
        }
        if (fault == Fault.LOSE_ANSWER) {
          answers.join();
        } else if (fault == Fault.DELAY) {
          keepsServer = delayed.add(new Delayed(server, raw.toByteArray(), answers));
        }
        if (fault != null) {
          Runnable once = meanwhile;
          meanwhile = () -> {};
          once.run();
          return;
        }
      }
    } finally {
      if (!keepsServer) {
        server.close();
      }
    }
  }

  private static String readHead(DataInputStream in, ByteArrayOutputStream raw) throws IOException {
    for (int last = 0; last != 0x0d0a0d0a; raw.write(last)) {
      last = last << 8 | in.readUnsignedByte();
    }
    return raw.toString(StandardCharsets.ISO_8859_1);
  }

  /** Returns the start of the unmasked payload. */
  private static String readFrame(DataInputStream in, ByteArrayOutputStream raw)
      throws IOException {
    raw.write(in.readUnsignedByte());
    int length = in.readUnsignedByte() & 127;
    raw.write(128 | length);
    int more = length == 126 ? 2 : length == 127 ? 8 : 0;
    length = more > 0 ? 0 : length;
    for (; more > 0; more--) {
      length = length << 8 | in.readUnsignedByte();
      raw.write(length);
    }
    byte[] masked = new byte[4 + length];
    in.readFully(masked);
    raw.writeBytes(masked);
    StringBuilder start = new StringBuilder();
    for (int i = 0; i < Math.min(length, 64); i++) {
      start.append((char) ((masked[4 + i] ^ masked[i % 4]) & 0xFF));
    }
    return start.toString();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
