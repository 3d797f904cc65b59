package org.questdbsf.net.ws;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaders;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Owner;

/** The upgrade to {@code /write/v4}, which also agrees on acknowledgements and message size. */
final class UpgradeHandler extends WebSocketUpgrade<QwpConnection> {
  static final String PATH = "/write/v4";

  /** Fits an acknowledgement of 10,000 tables with long names, with a margin. */
  private static final int MAX_REPLY_BYTES = 4 << 20;

  private final ConnectionEvents events;
  private final MessageBuffers buffers;

  UpgradeHandler(
      Endpoint endpoint,
      ConnectSettings settings,
      String authorization,
      ConnectionEvents events,
      MessageBuffers buffers) {
    super(endpoint, settings, authorization, PATH, MAX_REPLY_BYTES);
    this.events = events;
    this.buffers = buffers;
  }

  @Override
  protected ChannelFuture sendRequest(ChannelHandlerContext ctx, HttpHeaders headers) {
    if (settings.requestDurableAck()) {
      headers.set("X-QWP-Request-Durable-Ack", settings.tiers());
    }
    settings.owner().ifPresent(owner -> headers.set(Owner.HEADER, owner.headerValue()));
    return super.sendRequest(ctx, headers);
  }

  @Override
  protected void onUpgraded(ChannelHandlerContext ctx, HttpHeaders headers) {
    boolean durableAck = settings.requestDurableAck();
    String grant = settings.tiers().equals("true") ? "enabled" : settings.tiers();
    if (durableAck && !grant.equalsIgnoreCase(headers.get("X-QWP-Durable-Ack"))) {
      String what =
          "the server does not grant durable acknowledgements (request_durable_ack="
              + settings.tiers().replace("true", "on")
              + "); local needs QuestDB 10.2 with cairo.commit.mode=adaptive, on needs QuestDB"
              + " Enterprise with replication, and replicated needs that from 4.2";
      fail(failure(Kind.DURABLE_NOT_GRANTED, 101, what, null));
      return;
    }
    String owner = settings.owner().map(Owner::headerValue).orElse(null);
    if (owner != null && !owner.equals(headers.get(Owner.HEADER))) {
      fail(ownerRejected(101, "the server has not confirmed owned_by"));
      return;
    }
    int cap = number(headers.get("X-QWP-Max-Batch-Size", "0"));
    QwpConnection connection =
        new QwpConnection(ctx.channel(), buffers, endpoint, cap, durableAck, role(headers));
    FrameHandler frames = new FrameHandler(connection, events, sanitizer, settings.tiers());
    connection.handledBy(frames);
    handOver(ctx, connection, frames);
  }
}
