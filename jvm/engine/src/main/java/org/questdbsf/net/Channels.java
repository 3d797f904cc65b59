package org.questdbsf.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.DecoderException;
import java.util.concurrent.ExecutionException;

/** Helpers for channels and their failures. */
public final class Channels {
  private Channels() {}

  /** Closes with RST and no TLS close_notify, dropping unsent data. Callable from any thread. */
  public static void reset(Channel channel) {
    if (!channel.eventLoop().inEventLoop()) {
      channel.eventLoop().execute(() -> reset(channel));
      return;
    }
    if (!channel.isOpen()) {
      return;
    }
    try {
      ((SocketChannel) channel).config().setSoLinger(0);
    } catch (ChannelException e) {
      // The socket is already shut down, so just close the channel.
    }
    // Close from the first context to bypass SslHandler, which would wait to flush close_notify.
    channel.pipeline().firstContext().close();
  }

  /** Unwraps a failure from Netty's and futures' wrapper exceptions. */
  public static Throwable root(Throwable t) {
    Throwable cause = t;
    while ((cause instanceof DecoderException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Describes a failure for display. */
  public static String describe(Throwable t) {
    Throwable cause = root(t);
    String message = cause.getMessage();
    return message == null || message.isEmpty() ? cause.getClass().getSimpleName() : message;
  }
}
