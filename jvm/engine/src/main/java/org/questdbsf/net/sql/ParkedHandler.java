package org.questdbsf.net.sql;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** Watches a kept connection between exchanges, and closes it after an idle timeout. */
final class ParkedHandler extends ChannelInboundHandlerAdapter {
  static final String NAME = "parked";

  private static final long IDLE_SECONDS = 10;

  private ScheduledFuture<?> idle;

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    idle = ctx.executor().schedule((Runnable) ctx::close, IDLE_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    idle.cancel(false);
  }

  /** Unsolicited data must not be mistaken for the next response. */
  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ReferenceCountUtil.release(message);
    ctx.close();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ctx.close();
  }
}
