package org.questdbsf.testserver;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proxies one client connection to the real server. Streams requests and responses in chunks, with
 * back-pressure in both directions. Runs on the client's event loop.
 */
final class Backend extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(Backend.class);

  private final ChannelHandlerContext client;
  private final ChannelFuture connected;
  private final Script script;
  private StringBuilder settings; // the reply to /settings so far; null for other requests
  private boolean head;
  private boolean keepClient;
  private boolean released;

  Backend(ChannelHandlerContext client, int port, Script script) {
    this.script = script;
    this.client = client;
    this.connected =
        new Bootstrap()
            .group(client.channel().eventLoop())
            .channel(NioSocketChannel.class)
            .option(ChannelOption.AUTO_READ, false)
            .option(ChannelOption.TCP_NODELAY, true)
            .handler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    channel
                        .pipeline()
                        .addLast(
                            new HttpClientCodec(
                                Front.MAX_LINE_BYTES, Front.MAX_HEADER_BYTES, Front.CHUNK_BYTES))
                        .addLast(Backend.this);
                  }
                })
            .connect("127.0.0.1", port);
  }

  /** Forwards a request chunk and reads the next one once it is sent. */
  void send(HttpObject piece) {
    if (piece instanceof HttpRequest request) {
      head = request.method().equals(HttpMethod.HEAD);
      keepClient = HttpUtil.isKeepAlive(request);
      request.setUri(Statements.adaptUri(request.uri(), script));
      settings = !head && request.uri().matches("/settings(\\?.*)?") ? new StringBuilder() : null;
    }
    boolean last = piece instanceof LastHttpContent;
    connected.addListener(done -> {
      if (!done.isSuccess()) {
        ReferenceCountUtil.release(piece);
        client.close();
        return;
      }
      channel()
          .writeAndFlush(piece)
          .addListener(sent -> {
            if (!sent.isSuccess()) {
              client.close();
            } else if (last) {
              channel().read();
            } else {
              client.read();
            }
          });
    });
  }

  /** Called when the client disconnects or upgrades to WebSocket. */
  void close() {
    released = true;
    connected.addListener(done -> channel().close());
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object piece) {
    if (piece instanceof HttpResponse response && response.status().code() >= 200) {
      boolean framed =
          head
              || HttpUtil.isContentLengthSet(response)
              || HttpUtil.isTransferEncodingChunked(response)
              || response.status().code() == 204
              || response.status().code() == 304;
      keepClient &= framed && HttpUtil.isKeepAlive(response);
    }
    boolean last = piece instanceof LastHttpContent;
    client
        .writeAndFlush(settings == null ? piece : withIdentity(piece))
        .addListener(sent -> {
          if (!sent.isSuccess() || last && !keepClient) {
            client.close();
          } else if (last) {
            client.read();
          } else {
            ctx.read();
          }
        });
  }

  /** Holds the body back until it is whole. Latin-1 leaves all other bytes as they are. */
  private Object withIdentity(Object piece) {
    if (piece instanceof HttpResponse response) {
      HttpUtil.setTransferEncodingChunked(response, true);
      return piece;
    }
    HttpContent chunk = (HttpContent) piece;
    settings.append(chunk.content().toString(StandardCharsets.ISO_8859_1));
    chunk.release();
    String text =
        chunk instanceof LastHttpContent ? script.identity().inSettings(settings.toString()) : "";
    return chunk.replace(Unpooled.copiedBuffer(text, StandardCharsets.ISO_8859_1));
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    if (!released) {
      client.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    LOG.debug("connection to the real server failed", cause);
    ctx.close();
  }

  private Channel channel() {
    return connected.channel();
  }
}
