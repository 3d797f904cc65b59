package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.timeout.IdleStateEvent;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection to {@code /read/v1}. Takes the client's frames and runs one query at a time. */
final class ReadHandler extends SimpleChannelInboundHandler<ClientFrame> {
  private static final Logger LOG = LoggerFactory.getLogger(ReadHandler.class);
  private static final int QUERY_REQUEST = 0x10;
  private static final int CANCEL = 0x14;
  private static final int CREDIT = 0x15;
  private static final int RESET_SYMBOLS = 1;
  private static final int TOO_BIG = 1009;
  private static final long LINGER_MILLIS = 2_000;

  private final PortContext port;
  private final int askedBatchRows;
  private final ResultSymbols symbols = new ResultSymbols();
  private final Runnable onScript = this::scriptChanged;
  private volatile ChannelHandlerContext context;
  private volatile ReadQuery running;
  private volatile boolean cut;

  /** {@code askedBatchRows} is the client's X-QWP-Max-Batch-Rows, or 0. */
  ReadHandler(PortContext port, int askedBatchRows) {
    this.port = port;
    this.askedBatchRows = askedBatchRows > 0 ? askedBatchRows : ResultBatches.MAX_ROWS;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    port.counters().readConnections.incrementAndGet();
    port.counters().readConnectionsTotal.incrementAndGet();
    port.script().addListener(onScript);
    send(ReadFrames.serverInfo(port.script().role()));
    scriptChanged();
  }

  /** Netty calls this once, also if the connection closed before the handler was added. */
  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    port.script().removeListener(onScript);
    port.counters().readConnections.decrementAndGet();
    if (running != null) {
      running.connectionGone();
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, ClientFrame frame) {
    if (cut) {
      return;
    }
    switch (frame.kind()) {
      case MESSAGE -> message(Unpooled.wrappedBuffer(frame.payload()));
      case PING ->
          ctx.writeAndFlush(new PongWebSocketFrame(Unpooled.wrappedBuffer(frame.payload())));
      case PONG -> LOG.debug("PONG that nobody asked for");
      case CLOSE -> close(frame.answerTo());
      case TOO_BIG -> close(TOO_BIG);
      case TEXT, FRAGMENT, BROKEN -> ctx.close();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof IdleStateEvent && !port.script().isSilent()) {
      ctx.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    LOG.debug("read connection {} failed", ctx.channel().remoteAddress(), cause);
    ctx.close();
  }

  int maxBatchRows() {
    return Math.min(askedBatchRows, port.script().readBatchRows());
  }

  /** Any thread may call this. The future ends when the socket has taken the frame, or is gone. */
  ChannelFuture send(ByteBuf frame) {
    port.counters().readBytesSent.addAndGet(frame.readableBytes());
    return context.writeAndFlush(new BinaryWebSocketFrame(frame));
  }

  /**
   * Ends the connection without a close frame, after what was sent so far. A reset could discard
   * those batches, so this closes only the output and leaves the client time to read.
   */
  void cut() {
    cut = true;
    context
        .writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(written -> {
          ((DuplexChannel) context.channel()).shutdownOutput();
          context.executor().schedule(() -> context.close(), LINGER_MILLIS, TimeUnit.MILLISECONDS);
        });
  }

  private void scriptChanged() {
    context.channel().config().setAutoRead(!port.script().isSilent());
    ReadQuery query = running;
    if (query != null) {
      query.scriptChanged();
    }
  }

  private void close(int code) {
    context
        .writeAndFlush(new CloseWebSocketFrame(true, 0, code, null))
        .addListener(ChannelFutureListener.CLOSE);
  }

  private void message(ByteBuf in) {
    long id = 0;
    try {
      int kind = in.readUnsignedByte();
      if (kind != QUERY_REQUEST && kind != CANCEL && kind != CREDIT) {
        context.close();
        return;
      }
      id = in.readLongLE();
      boolean forRunning = running != null && running.id == id;
      if (kind == QUERY_REQUEST) {
        request(id, in);
      } else if (kind == CANCEL && forRunning) {
        running.stop(ReadFrames.CANCELLED, "cancelled by client");
      } else if (forRunning) {
        running.grant(varint(in));
      }
    } catch (IndexOutOfBoundsException e) {
      send(ReadFrames.error(id, ReadFrames.BAD_REQUEST, "the frame is truncated"));
    } catch (RefusedException e) {
      send(ReadFrames.error(id, e.status(), e.getMessage()));
    }
  }

  private void request(long id, ByteBuf in) throws RefusedException {
    int length = (int) Math.min(varint(in), Integer.MAX_VALUE);
    String sql = in.readSlice(length).toString(StandardCharsets.UTF_8);
    long credit = varint(in);
    if (varint(in) != 0) {
      throw new RefusedException(ReadFrames.BAD_BIND, "the test server takes no bind values");
    }
    boolean resetAsked = in.isReadable() && (varint(in) & RESET_SYMBOLS) != 0;
    if (running != null) {
      throw new RefusedException(ReadFrames.BAD_REQUEST, "a query is already in flight");
    }
    if (symbols.startQuery(resetAsked)) {
      send(ReadFrames.symbolsReset());
    }
    port.counters().readQueries.incrementAndGet();
    start(new ReadQuery(port, this, id, sql, credit));
  }

  private void start(ReadQuery query) {
    running = query;
    long millis = port.script().queryTimeoutMillis();
    Runnable expire =
        () -> query.stop(ReadFrames.LIMIT, "timeout, query aborted [timeout=" + millis + "ms]");
    Future<?> timer = context.executor().schedule(expire, millis, TimeUnit.MILLISECONDS);
    port.executor()
        .execute(() -> {
          try {
            ByteBuf last = query.run(symbols);
            context.executor().execute(() -> finish(last));
          } finally {
            timer.cancel(false);
          }
        });
  }

  /** Runs on the event loop, so that the next request finds the connection free. */
  private void finish(ByteBuf last) {
    running = null;
    if (!cut && context.channel().isActive()) {
      send(last);
    }
  }

  private static long varint(ByteBuf in) throws RefusedException {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE - 1; shift += 7) {
      byte next = in.readByte();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new RefusedException(ReadFrames.BAD_REQUEST, "a varint has more than 63 bits");
  }
}
