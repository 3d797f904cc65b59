package org.questdbsf.net.query;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.net.Channels;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Login;
import org.questdbsf.net.ResponseSanitizer;
import org.questdbsf.net.Server;
import org.questdbsf.net.ws.WebSocketUpgrade;
import org.questdbsf.runtime.EngineContext;

/**
 * A WebSocket to {@code /read/v1} on one server. The event loop queues the server's messages while
 * one other thread takes them.
 */
public final class QueryConnection {
  private static final String PATH = "/read/v1";

  /** A message is at most the server's send buffer, by default 2 MiB. */
  private static final int MAX_MESSAGE_BYTES = 64 << 20;

  /** Proxies close a silent connection, and a task may take long over one batch. */
  private static final long PING_SECONDS = 2;

  /** Follows the last message in the queue. */
  private static final byte[] END = new byte[0];

  private final Channel channel;
  private final ResponseSanitizer sanitizer;
  private final long maxQueuedBytes;
  private final BlockingQueue<byte[]> queue = new LinkedBlockingQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private volatile String endReason;
  private volatile int closeCode;

  private QueryConnection(Channel channel, ResponseSanitizer sanitizer, long maxQueuedBytes) {
    this.channel = channel;
    this.sanitizer = sanitizer;
    this.maxQueuedBytes = maxQueuedBytes;
  }

  /**
   * Connects, blocking, within the connect and auth timeouts.
   *
   * @param maxQueuedBytes reading pauses above this many bytes, whatever the server sends
   * @throws ConnectFailure if the attempt fails
   */
  public static QueryConnection open(
      Endpoint endpoint, ConnectSettings settings, long maxQueuedBytes, EngineContext context)
      throws ConnectFailure, InterruptedException {
    return open(endpoint, settings, maxQueuedBytes, Map.of(), context);
  }

  /** Connects with further request headers, which choose the form of the results. */
  public static QueryConnection open(
      Endpoint endpoint,
      ConnectSettings settings,
      long maxQueuedBytes,
      Map<String, String> headers,
      EngineContext context)
      throws ConnectFailure, InterruptedException {
    Login.Request<QueryConnection> upgrade =
        authorization ->
            Dialer.of(context)
                .dial(
                    endpoint,
                    settings,
                    () -> new Upgrade(endpoint, settings, authorization, maxQueuedBytes, headers))
                .await();
    return Login.send(Server.of(settings, context), endpoint, settings, PATH, upgrade);
  }

  /** Queues a message without blocking. A failure shows in {@link #poll}. */
  public void send(byte[] message) {
    channel.writeAndFlush(new BinaryWebSocketFrame(Unpooled.wrappedBuffer(message)));
  }

  /**
   * Takes the next message; null if none arrives in time.
   *
   * @throws IOException if the connection has ended and all its messages were taken
   */
  public byte[] poll(long millis) throws IOException, InterruptedException {
    byte[] message = queue.poll(millis, TimeUnit.MILLISECONDS);
    if (message == END) {
      queue.add(END);
      throw new IOException(endReason);
    }
    if (message != null && queuedBytes.getAndAdd(-message.length) > maxQueuedBytes) {
      channel.eventLoop().execute(this::updateAutoRead);
    }
    return message;
  }

  /** Runs on the event loop only, so that the latest check wins. */
  private void updateAutoRead() {
    channel.config().setAutoRead(queuedBytes.get() <= maxQueuedBytes);
  }

  /** The code of the server's close frame; 0 if no such frame has come. */
  public int closeCode() {
    return closeCode;
  }

  /** Returns a server's text without secrets and control characters. */
  public String clean(String text) {
    return sanitizer.clean(text);
  }

  /** Closes a connection on which no query runs. Does not wait. */
  public void close() {
    channel.writeAndFlush(new CloseWebSocketFrame(1000, ""));
    channel.close();
  }

  /** Resets the connection, which is the only sure way to stop a query. Does not wait. */
  public void abort() {
    Channels.reset(channel);
  }

  private static final class Upgrade extends WebSocketUpgrade<QueryConnection> {
    private final long maxQueuedBytes;
    private final Map<String, String> requested;

    Upgrade(
        Endpoint endpoint,
        ConnectSettings settings,
        String authorization,
        long maxQueued,
        Map<String, String> requested) {
      super(endpoint, settings, authorization, PATH, MAX_MESSAGE_BYTES);
      this.maxQueuedBytes = maxQueued;
      this.requested = requested;
    }

    @Override
    protected ChannelFuture sendRequest(ChannelHandlerContext ctx, HttpHeaders headers) {
      requested.forEach(headers::set);
      return super.sendRequest(ctx, headers);
    }

    @Override
    protected void onUpgraded(ChannelHandlerContext ctx, HttpHeaders headers) {
      QueryConnection connection = new QueryConnection(ctx.channel(), sanitizer, maxQueuedBytes);
      handOver(ctx, connection, connection.new Frames());
    }
  }

  private final class Frames extends SimpleChannelInboundHandler<WebSocketFrame> {
    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      Runnable ping = () -> channel.writeAndFlush(new PingWebSocketFrame());
      var pings =
          ctx.executor().scheduleWithFixedDelay(ping, PING_SECONDS, PING_SECONDS, TimeUnit.SECONDS);
      channel.closeFuture().addListener(closed -> pings.cancel(false));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, WebSocketFrame frame) {
      if (endReason != null) {
        return;
      }
      if (frame instanceof BinaryWebSocketFrame) {
        byte[] message = ByteBufUtil.getBytes(frame.content());
        queuedBytes.addAndGet(message.length);
        queue.add(message);
        updateAutoRead();
      } else if (frame instanceof PingWebSocketFrame && channel.isWritable()) {
        ctx.writeAndFlush(new PongWebSocketFrame(frame.content().retain()));
      } else if (frame instanceof CloseWebSocketFrame close) {
        closeCode = close.statusCode();
        end("the server sent close code " + close.statusCode() + " " + close.reasonText());
      } else if (frame instanceof TextWebSocketFrame) {
        end("the server sent a text frame");
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      end(Channels.describe(cause));
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      end("the server closed the connection");
    }

    private void end(String reason) {
      if (endReason == null) {
        endReason = clean(reason).strip();
        queue.add(END);
        abort();
      }
    }
  }
}
