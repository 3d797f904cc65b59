package org.questdbsf.net;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.runtime.Clock;

/**
 * Recognizes QuestDB's other ports. Both hang up on an HTTP request, as a stopping server or a
 * proxy without a backend does, so each must show a behavior of its own:
 *
 * <ul>
 *   <li>PostgreSQL answers an SSLRequest with one letter.
 *   <li>ILP never answers. It keeps a connection that sends blank lines, and hangs up on an invalid
 *       line.
 * </ul>
 *
 * <p>Sends no credentials, and nothing that ILP could take for a row: an SSLRequest begins with a
 * NUL, which no table name may contain.
 */
public final class PortProbe {
  /** Ends the message about a port that was recognized. */
  public static final String ADVICE = "set addr to QuestDB's HTTP port, usually 9000";

  private static final Map<Integer, String> USUAL_PORTS =
      Map.of(8812, "PostgreSQL's protocol", 9009, "ILP over TCP");

  private static final byte[] SSL_REQUEST = {0, 0, 0, 8, 0x04, (byte) 0xd2, 0x16, 0x2f};

  /** More than the header of a TLS record, so that a TLS server does not wait for the rest. */
  private static final byte[] BLANK_LINES = "\n".repeat(16).getBytes(StandardCharsets.US_ASCII);

  private static final int ANSWER_MILLIS = 2000;
  private static final int MIN_HOLD_MILLIS = 500;
  private static final int HUNG_UP = -1;
  private static final int SILENT = -2;

  private PortProbe() {}

  /**
   * Finds out why a server hung up. Blocks for a few seconds at most.
   *
   * @return a failure of the kind WRONG_PORT if the port is recognized, else the given one
   */
  public static ConnectFailure explain(
      ConnectFailure failure, ConnectSettings settings, Clock clock) throws InterruptedException {
    if (!failure.hungUp() || !settings.route().equals(Tunnel.Route.DIRECT)) {
      return failure;
    }
    Endpoint endpoint = failure.endpoint();
    String port;
    try {
      port = identify(endpoint, Math.min(ANSWER_MILLIS, settings.authTimeoutMillis()), clock);
    } catch (IOException e) {
      port = null; // it does not even accept connections now
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    if (port == null) {
      return failure;
    }
    String message = "cannot use %s: this is %s; %s".formatted(endpoint, port, ADVICE);
    return new ConnectFailure(Kind.WRONG_PORT, endpoint, 0, message, null);
  }

  /**
   * Adds what its number suggests to the failure of a port that is closed, silent or not probed.
   */
  public static String withHint(Endpoint endpoint, String failure) {
    String protocol = USUAL_PORTS.get(endpoint.port());
    if (protocol == null) {
      return failure;
    }
    String hint =
        "; this port is usually for %s, but addr needs the HTTP port, usually 9000"
            .formatted(protocol);
    return failure.contains(hint) ? failure : failure + hint;
  }

  private static String identify(Endpoint endpoint, int millis, Clock clock) throws IOException {
    var address = new InetSocketAddress(endpoint.host(), endpoint.port());
    // Send the blank lines first. Once the peer has reacted to the second connection, it has also
    // had time to react to the first.
    try (SocketChannel blank = SocketChannel.open();
        SocketChannel request = SocketChannel.open()) {
      blank.socket().connect(address, millis);
      send(blank, BLANK_LINES);
      long began = clock.nanoTime();
      request.socket().connect(address, millis);
      send(request, SSL_REQUEST);
      int answer = read(request, millis);
      if (answer == 'N' || answer == 'S') {
        return read(request, 1) < 0 ? "a PostgreSQL port (QuestDB's is usually 8812)" : null;
      }
      // A proxy may take its time to hang up, but not much longer on one connection than another.
      long took = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - began);
      if (answer != HUNG_UP || read(blank, (int) (MIN_HOLD_MILLIS + 2 * took)) != SILENT) {
        return null;
      }
      send(blank, SSL_REQUEST);
      return read(blank, millis) == HUNG_UP
          ? "QuestDB's port for ILP over TCP (usually 9009)"
          : null;
    }
  }

  private static void send(SocketChannel channel, byte[] bytes) throws IOException {
    channel.write(ByteBuffer.wrap(bytes));
  }

  /** Returns the next byte, HUNG_UP or SILENT. */
  private static int read(SocketChannel channel, int millis) {
    try {
      channel.socket().setSoTimeout(millis);
      return channel.socket().getInputStream().read();
    } catch (SocketTimeoutException e) {
      return SILENT;
    } catch (IOException e) {
      return HUNG_UP;
    }
  }
}
