package org.questdbsf.net.ws;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.Channels;
import org.questdbsf.net.ResponseSanitizer;

/**
 * Handles the WebSocket after the upgrade: turns replies into events, answers PING and CLOSE, and
 * orders the shutdown. Runs entirely on the connection's event loop.
 */
final class FrameHandler extends ChannelDuplexHandler {
  /** How long the final close frame may take to send before the connection is reset. */
  private static final long CLOSE_FRAME_MILLIS = 2000;

  /** The maximum number of queued PONGs. Further PINGs go unanswered. */
  private static final int MAX_PONGS = 16;

  private final QwpConnection connection;
  private final ConnectionEvents events;
  private final ResponseSanitizer sanitizer;
  private final String tiers;
  private final ChannelFutureListener written = this::onWritten;
  private final ChannelFutureListener messageWritten = this::onMessageWritten;
  private ChannelHandlerContext context;
  private ScheduledFuture<?> resetTimer;
  private int pongs;
  private long messages; // written to the transport
  private boolean closeSent;
  private CloseInfo serverClose;
  private Throwable failure;
  private boolean ended;

  FrameHandler(
      QwpConnection connection,
      ConnectionEvents events,
      ResponseSanitizer sanitizer,
      String tiers) {
    this.connection = connection;
    this.events = events;
    this.sanitizer = sanitizer;
    this.tiers = tiers;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
    try {
      if (ended) {
        return;
      }
      if (message instanceof BinaryWebSocketFrame frame && failure == null) {
        onBinary(frame);
      } else if (message instanceof PingWebSocketFrame frame) {
        onPing(frame);
      } else if (message instanceof PongWebSocketFrame) {
        connection.pongReceived();
        events.onWritable(); // wakes a commit that waits for the PONG
      } else if (message instanceof CloseWebSocketFrame frame) {
        onClose(frame);
      } else if (message instanceof TextWebSocketFrame) {
        closeWithError(1003, new MalformedReplyException("unexpected text frame"));
      }
    } catch (MalformedReplyException e) {
      closeWithError(1002, e);
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void onBinary(BinaryWebSocketFrame frame) throws MalformedReplyException {
    int bytes = frame.content().readableBytes();
    ServerReply reply = ReplyDecoder.decode(frame.content());
    if (reply instanceof ServerReply.Ok ok) {
      checkSent(ok.sequence());
    } else if (reply instanceof ServerReply.Nack nack) {
      checkSent(nack.sequence());
      String raw = nack.rawMessage();
      reply = new ServerReply.Nack(nack.status(), nack.sequence(), raw, sanitizer.clean(raw));
    } else if (reply instanceof ServerReply.DurableAck ack) {
      if (ack.local() && !tiers.contains("local")) {
        throw new MalformedReplyException("unrequested local durable acknowledgement (0x0e)");
      } else if (ack.local() != tiers.equals("local")) {
        return; // only the strongest tier that was asked for releases frames
      }
    }
    connection.replyReceived(bytes);
    events.onReply(reply, bytes);
  }

  private void checkSent(long sequence) throws MalformedReplyException {
    if (sequence >= messages) {
      throw new MalformedReplyException(
          "reply to message %s (counted from 0), but only %s were sent"
              .formatted(sequence, messages));
    }
  }

  private void onPing(PingWebSocketFrame ping) {
    if (closeSent || pongs >= MAX_PONGS) {
      return;
    }
    pongs++;
    context
        .writeAndFlush(new PongWebSocketFrame(ping.content().retain()))
        .addListener(sent -> pongs--);
  }

  private void onClose(CloseWebSocketFrame frame) {
    if (failure == null) { // otherwise this echoes our error close; keep that cause
      serverClose = CloseInfo.ofFrame(frame.statusCode(), sanitizer.clean(frame.reasonText()));
    }
    connection.closing();
    if (closeSent) {
      context.close();
    } else {
      sendCloseFrame(frame.retainedDuplicate());
    }
  }

  /** Closes the connection with an error code after a malformed reply. */
  private void closeWithError(int closeCode, MalformedReplyException cause) {
    failure = cause;
    connection.closing();
    if (closeSent) {
      reset();
    } else {
      sendCloseFrame(new CloseWebSocketFrame(closeCode, ""));
    }
  }

  private void sendCloseFrame(CloseWebSocketFrame last) {
    closeSent = true;
    context.writeAndFlush(last).addListener(ChannelFutureListener.CLOSE);
    resetIn(CLOSE_FRAME_MILLIS);
  }

  /** Sends a close frame and allows {@code waitMillis} for late replies and the echo. */
  void beginClose(long waitMillis) {
    if (ended) {
      return;
    }
    if (!closeSent) {
      closeSent = true;
      context.writeAndFlush(new CloseWebSocketFrame(1000, ""));
    }
    resetIn(waitMillis);
  }

  private void reset() {
    Channels.reset(context.channel());
  }

  private void resetIn(long millis) {
    cancelReset();
    if (millis <= 0) {
      reset();
    } else {
      resetTimer = context.executor().schedule(this::reset, millis, TimeUnit.MILLISECONDS);
    }
  }

  private void cancelReset() {
    if (resetTimer != null) {
      resetTimer.cancel(false);
      resetTimer = null;
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (closeSent) {
      ReferenceCountUtil.release(message); // nothing may follow a close frame
      promise.tryFailure(new ClosedChannelException());
      return;
    }
    ctx.write(message, promise.unvoid())
        .addListener(message instanceof ByteBuf ? messageWritten : written);
  }

  private void onMessageWritten(ChannelFuture message) {
    if (message.isSuccess()) {
      messages++;
    }
    onWritten(message);
  }

  private void onWritten(ChannelFuture written) {
    Throwable cause = written.cause();
    if (cause != null && failure == null && !(cause instanceof ClosedChannelException)) {
      failure = cause;
      reset();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (!ended && ctx.channel().isWritable()) {
      events.onWritable();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (failure == null) {
      failure = Channels.root(cause);
    }
    reset();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    if (ended) {
      return;
    }
    ended = true;
    cancelReset();
    connection.closing();
    try {
      events.onClosed(closeInfo());
    } finally {
      connection.ended();
    }
  }

  private CloseInfo closeInfo() {
    if (serverClose != null) {
      return serverClose;
    }
    if (failure != null) {
      return CloseInfo.withoutFrame(Channels.describe(failure), failure);
    }
    if (connection.wasReset()) {
      return CloseInfo.withoutFrame("reset by this client", null);
    }
    return CloseInfo.withoutFrame(
        closeSent
            ? "the server did not answer the close frame"
            : "the server closed the TCP connection without a close frame",
        null);
  }
}
