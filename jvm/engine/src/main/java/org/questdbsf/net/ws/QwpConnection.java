package org.questdbsf.net.ws;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.questdbsf.net.Channels;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Login;
import org.questdbsf.net.Server;
import org.questdbsf.runtime.EngineContext;

/**
 * A WebSocket to {@code /write/v4} on one server. Only one thread may call {@link #send}; the other
 * methods are thread-safe. Do not call {@link #close(long)} from {@link ConnectionEvents}.
 *
 * <p>Answers the server's PING and CLOSE frames. A malformed reply closes the connection. An
 * instance exists only after the upgrade, so nothing can be sent earlier.
 */
public final class QwpConnection implements AutoCloseable {
  private static final long DEFAULT_CLOSE_MILLIS = 1000;

  /** Extra time for the event loop to report the close after a reset. */
  private static final long SLACK_MILLIS = 2000;

  /** Reading pauses while more than this many reply bytes are unprocessed. */
  private static final int MAX_UNPROCESSED_BYTES = 1 << 20;

  private final Channel channel;
  private final MessageBuffers buffers;
  private final AtomicInteger unprocessedBytes = new AtomicInteger();
  private final Endpoint endpoint;
  private final int maxBatchBytes;
  private final boolean durableAck;
  private final String role;
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean closing;
  private volatile boolean wasReset;
  private final AtomicInteger pongs = new AtomicInteger();
  private FrameHandler handler;
  private int queuedBytes;

  QwpConnection(
      Channel channel,
      MessageBuffers buffers,
      Endpoint endpoint,
      int maxBatchBytes,
      boolean durableAck,
      String role) {
    this.channel = channel;
    this.buffers = buffers;
    this.endpoint = endpoint;
    this.maxBatchBytes = maxBatchBytes;
    this.durableAck = durableAck;
    this.role = role;
  }

  /** Connects using the process's shared context. */
  public static QwpConnection open(
      Endpoint endpoint, ConnectSettings settings, ConnectionEvents events)
      throws ConnectFailure, InterruptedException {
    return open(endpoint, settings, events, EngineContext.shared());
  }

  /**
   * Connects, blocking. Look-up and TCP are bounded by the connect time-out, TLS and upgrade by the
   * auth time-out.
   *
   * @param events receives all events; its type documents the thread and the order
   * @param context provides the network
   * @throws ConnectFailure if the attempt fails; no event is delivered
   * @throws InterruptedException if interrupted; no resource is leaked and no event is delivered
   */
  public static QwpConnection open(
      Endpoint endpoint, ConnectSettings settings, ConnectionEvents events, EngineContext context)
      throws ConnectFailure, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }

    MessageBuffers buffers = MessageBuffers.of(context);
    Login.Request<QwpConnection> upgrade =
        authorization -> {
          Supplier<UpgradeHandler> upgrades =
              () -> new UpgradeHandler(endpoint, settings, authorization, events, buffers);
          return Dialer.of(context).dial(endpoint, settings, upgrades).await();
        };
    return Login.send(
        Server.of(settings, context), endpoint, settings, UpgradeHandler.PATH, upgrade);
  }

  /** The server's address as configured. */
  public Endpoint endpoint() {
    return endpoint;
  }

  /**
   * Largest message the server accepts, in bytes ({@code X-QWP-Max-Batch-Size}); 0 if not given.
   */
  public int maxBatchBytes() {
    return maxBatchBytes;
  }

  /** True when durable acknowledgements were asked for and granted. */
  public boolean durableAck() {
    return durableAck;
  }

  /** The server's role ({@code X-QuestDB-Role}); empty if not given. */
  public String role() {
    return role;
  }

  /**
   * Returns a pooled heap buffer for one message. Write to {@code array()} at {@code arrayOffset()}
   * plus the writer index, then advance the index. Pass the buffer to {@link #send} or release it.
   */
  public ByteBuf allocate(int bytes) {
    ByteBuf buffer = buffers.allocate(ClientFrame.HEADROOM + bytes);
    return buffer.setIndex(ClientFrame.HEADROOM, ClientFrame.HEADROOM);
  }

  /**
   * Sends a buffer from {@link #allocate} as one binary frame and takes ownership of it. Never
   * blocks, so check {@link #isWritable} first. Drops the message if the connection is closing or
   * closed.
   */
  public void send(ByteBuf message) {
    queue(message);
    flush();
  }

  /**
   * As {@link #send}, but a small message may wait for {@link #flush}, so that several share one
   * write to the socket. Only one thread may send.
   */
  public void queue(ByteBuf message) {
    if (closing) {
      message.release();
      return;
    }
    int mask = ThreadLocalRandom.current().nextInt();
    // TLS reads from the heap, and Netty's own caches serve small frames well.
    if (message.readableBytes() < MessageBuffers.STEP
        || channel.pipeline().get(SslHandler.class) != null) {
      ClientFrame.seal(message, mask);
      queuedBytes += message.readableBytes();
      channel.write(message);
      if (queuedBytes >= MessageBuffers.STEP) {
        flush();
      }
      return;
    }
    // The event loop would copy the bytes off the heap too, but only when they have left the cache.
    try {
      ByteBuf direct = buffers.allocateDirect(ClientFrame.HEADROOM + message.readableBytes());
      ClientFrame.seal(message, mask, direct);
      channel.writeAndFlush(direct.retain()).addListener(written -> buffers.recycle(direct));
    } finally {
      message.release();
    }
  }

  /** Sends the messages that {@link #queue} has kept. */
  public void flush() {
    if (queuedBytes > 0) {
      queuedBytes = 0;
      channel.flush();
    }
  }

  /**
   * False while more than a few MiB wait for the socket, and when the connection has ended; then
   * wait for {@code onWritable} or {@code onClosed}.
   */
  public boolean isWritable() {
    return channel.isWritable();
  }

  /** Sends a copy of the first bytes of an array, as {@link #send} does. */
  public void sendCopy(byte[] message, int length) {
    send(allocate(length).writeBytes(message, 0, length));
  }

  /** Sends a PING, which makes the server flush its pending acknowledgements. */
  public void ping() {
    if (!closing) {
      channel.writeAndFlush(new PingWebSocketFrame(Unpooled.wrappedBuffer(new byte[] {'s', 'f'})));
    }
  }

  /** The number of PONGs so far, which show that a server without work is alive. */
  public int pongs() {
    return pongs.get();
  }

  void pongReceived() {
    pongs.incrementAndGet();
  }

  /**
   * Marks a reply as processed, which may resume reading.
   *
   * @param bytes the size passed to {@link ConnectionEvents#onReply}
   */
  public void replyProcessed(int bytes) {
    int before = unprocessedBytes.getAndAdd(-bytes);
    if (before > MAX_UNPROCESSED_BYTES && before - bytes <= MAX_UNPROCESSED_BYTES) {
      channel.eventLoop().execute(this::updateAutoRead);
    }
  }

  /** Counts an unprocessed reply. Runs on the event loop. */
  void replyReceived(int bytes) {
    if (unprocessedBytes.addAndGet(bytes) > MAX_UNPROCESSED_BYTES) {
      updateAutoRead();
    }
  }

  /** Runs on the event loop only, so that the latest check wins. */
  private void updateAutoRead() {
    channel.config().setAutoRead(unprocessedBytes.get() <= MAX_UNPROCESSED_BYTES);
  }

  /**
   * Sends a close frame with code 1000 and keeps delivering replies until the server echoes it.
   * Resets the connection on timeout. Blocks until {@code onClosed} has been called. An interrupt
   * resets the connection, and the interrupt flag stays set.
   *
   * @param waitMillis how long to wait for the echo; 0 resets immediately
   */
  public void close(long waitMillis) {
    long wait = Math.max(0, waitMillis);
    closing = true;
    channel.eventLoop().execute(() -> handler.beginClose(wait));
    try {
      ended.await(wait + SLACK_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      abort();
      awaitEndOfAbort();
      Thread.currentThread().interrupt();
    }
  }

  private void awaitEndOfAbort() {
    try {
      ended.await(SLACK_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      // A second interrupt can be ignored: the caller restores the flag, and the reset is under
      // way.
    }
  }

  /** {@link #close(long)} with one second. */
  @Override
  public void close() {
    close(DEFAULT_CLOSE_MILLIS);
  }

  /** Resets the connection at once; returns without waiting, {@code onClosed} follows. */
  public void abort() {
    closing = true;
    wasReset = true;
    Channels.reset(channel);
  }

  void handledBy(FrameHandler frames) {
    handler = frames;
  }

  void closing() {
    closing = true;
  }

  boolean wasReset() {
    return wasReset;
  }

  void ended() {
    ended.countDown();
  }
}
