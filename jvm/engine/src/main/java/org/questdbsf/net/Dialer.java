package org.questdbsf.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.resolver.NoopAddressResolverGroup;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/**
 * Opens a TCP connection to an endpoint and starts an {@link HttpExchange} on it. One per context;
 * thread-safe.
 */
public final class Dialer implements AutoCloseable {
  private static final PerContext<Dialer> SHARED = PerContext.with(Dialer::new);

  /** A few frames of the usual 1 MiB: enough to keep the socket busy, little to hold per lane. */
  private static final WriteBufferWaterMark WATER_MARKS =
      new WriteBufferWaterMark(2 << 20, 4 << 20);

  private static final int MAX_WRITES_PER_FLUSH = 64;

  /** Event loops shared by all connections: daemon threads, started on first use. */
  private static final int THREADS =
      Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors()));

  private final EngineContext context;

  // NioEventLoopGroup is deprecated in 4.2, whose replacement is not in 4.1
  private final EventLoopGroup eventLoops =
      new NioEventLoopGroup(THREADS, new DefaultThreadFactory("questdb-sf-net", true));

  /** The system resolver supports neither interrupts nor timeouts, so it has its own threads. */
  private final ThreadPoolExecutor resolvers =
      new ThreadPoolExecutor(
          2,
          2,
          10,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          new DefaultThreadFactory("questdb-sf-lookup", true));

  /** Running lookups by host name. Concurrent callers share the result. */
  private final Map<String, CompletableFuture<InetAddress[]>> lookups = new ConcurrentHashMap<>();

  private final Set<Channel> open = ConcurrentHashMap.newKeySet();

  private Dialer(EngineContext context) {
    this.context = context;
    resolvers.allowCoreThreadTimeOut(true);
  }

  /** Returns the context's dialer. */
  public static Dialer of(EngineContext context) {
    return SHARED.in(context);
  }

  /**
   * Resolves the host and tries its addresses in turn, all within the connect timeout.
   *
   * @param exchanges creates an exchange for each address tried
   * @return the exchange that connected; it handles TLS and HTTP
   */
  public <X extends HttpExchange<?, ?>> X dial(
      Endpoint endpoint, ConnectSettings settings, Supplier<X> exchanges)
      throws ConnectFailure, InterruptedException {
    SslContext tls = settings.tls() ? tls(endpoint, settings.tlsSettings()) : null;
    Server server = Server.of(settings, context);
    int timeout = settings.connectTimeoutMillis();
    long deadline = server.clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeout);
    Tunnel tunnel = tunnel(endpoint, settings);
    InetAddress[] addresses = lookup(endpoint, tunnel, timeout, server.host(endpoint));
    Throwable cause = null;
    for (int i = 0; i < addresses.length; i++) {
      long left = TimeUnit.NANOSECONDS.toMillis(deadline - server.clock.nanoTime());
      int share = (int) Math.max(1, left / (addresses.length - i));
      X exchange = exchanges.get();
      exchange.belongTo(server);
      cause = connect(exchange, tls, tunnel, addresses[i], share);
      if (cause == null) {
        return exchange;
      }
    }
    if (tunnel != null) {
      throw tunnel.failure(endpoint, cause, server.host(endpoint).hasWorked());
    }
    throw ConnectFailure.transport(
        endpoint, "cannot connect to " + endpoint + ": " + Channels.describe(cause), cause);
  }

  private static Tunnel tunnel(Endpoint endpoint, ConnectSettings settings) throws ConnectFailure {
    try {
      return settings.route().to(endpoint, settings.tls()).orElse(null);
    } catch (SfException e) {
      throw ConnectFailure.misconfigured(
              endpoint, "cannot connect to " + endpoint + ": " + e.getMessage(), e)
          .ofProxy();
    }
  }

  /** Connects to one address of the server, or of its proxy. Returns why that failed, or null. */
  private Throwable connect(
      HttpExchange<?, ?> exchange, SslContext tls, Tunnel tunnel, InetAddress address, int millis)
      throws InterruptedException {
    Endpoint server = exchange.endpoint;
    if (tunnel == null) {
      ChannelFuture direct = bootstrap(null, tls, exchange, millis).connect(address, server.port());
      return await(direct, direct.channel(), exchange);
    }
    ChannelHandler proxy =
        tunnel.handler(new InetSocketAddress(address, tunnel.proxy().port()), millis);
    ChannelFuture connected =
        bootstrap(proxy, tls, exchange, millis)
            .resolver(NoopAddressResolverGroup.INSTANCE)
            .connect(server.host(), server.port());
    Throwable cause = await(connected, connected.channel(), exchange);
    return cause != null ? cause : await(Tunnel.opened(proxy), connected.channel(), exchange);
  }

  private static Throwable await(Future<?> connected, Channel channel, HttpExchange<?, ?> exchange)
      throws InterruptedException {
    try {
      connected.await(); // bounded by the connect timeout
    } catch (InterruptedException e) {
      // The exchange may already have completed and published its result.
      if (exchange.abandon()) {
        channel.close();
        throw e;
      }
      Thread.currentThread().interrupt();
    }
    return connected.cause();
  }

  private static SslContext tls(Endpoint endpoint, TlsSettings settings) throws ConnectFailure {
    try {
      return TlsContexts.build(
          settings, settings.client() == null ? null : settings.client().load(endpoint));
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      String roots = settings.roots() == null ? "system roots" : "tls_roots " + settings.roots();
      String message = "cannot prepare TLS for " + endpoint + ", " + roots;
      throw ConnectFailure.misconfigured(endpoint, message + ": " + Channels.describe(e), e);
    }
  }

  /** Returns all addresses of the host, or of its proxy. Does not block for an IP literal. */
  private InetAddress[] lookup(Endpoint endpoint, Tunnel tunnel, int timeout, Server.Host known)
      throws ConnectFailure, InterruptedException {
    String host = (tunnel == null ? endpoint : tunnel.proxy()).host();
    String prefix =
        "cannot connect to " + endpoint + (tunnel == null ? "" : " through " + tunnel) + ": ";
    try {
      byte[] literal = NetUtil.createByteArrayFromIpAddressString(host);
      return literal == null
          ? startLookup(host).get(timeout, TimeUnit.MILLISECONDS)
          : new InetAddress[] {InetAddress.getByAddress(literal)};
    } catch (ExecutionException | UnknownHostException e) {
      if (Channels.root(e) instanceof UnknownHostException unknown) {
        // A container's name is gone while it restarts.
        Kind kind = known.hasWorked() ? Kind.TRANSPORT : Kind.MISCONFIGURED;
        throw new ConnectFailure(kind, endpoint, 0, prefix + "unknown host " + host, unknown);
      }
      throw new IllegalStateException("DNS lookup of " + host + " failed", e.getCause());
    } catch (TimeoutException e) {
      throw ConnectFailure.transport(
          endpoint, prefix + "DNS lookup timed out after " + timeout + " ms", e);
    }
  }

  private CompletableFuture<InetAddress[]> startLookup(String host) {
    CompletableFuture<InetAddress[]> lookup =
        lookups.computeIfAbsent(
            host, h -> CompletableFuture.supplyAsync(() -> allAddresses(h), resolvers));
    lookup.whenComplete((found, failure) -> lookups.remove(host, lookup));
    return lookup;
  }

  private static InetAddress[] allAddresses(String host) {
    try {
      return InetAddress.getAllByName(host);
    } catch (UnknownHostException e) {
      throw new CompletionException(e);
    }
  }

  private Bootstrap bootstrap(
      ChannelHandler proxy, SslContext tls, HttpExchange<?, ?> exchange, int connectMillis) {
    return new Bootstrap()
        .group(eventLoops)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMillis)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARKS)
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                open.add(channel);
                channel.closeFuture().addListener(closed -> open.remove(channel));
                ChannelPipeline pipeline = channel.pipeline();
                if (proxy != null) {
                  pipeline.addLast("proxy", proxy);
                }
                if (tls != null) {
                  boolean verify = exchange.settings.tlsSettings().verify();
                  pipeline.addLast(
                      "tls",
                      TlsContexts.newHandler(tls, channel.alloc(), exchange.endpoint, verify));
                }
                pipeline.addLast(
                    "flush", new FlushConsolidationHandler(MAX_WRITES_PER_FLUSH, true));
                pipeline.addLast("http", new HttpClientCodec());
                pipeline.addLast("exchange", exchange);
              }
            });
  }

  /** Resets every connection of the context, as a failing network would. */
  public void cutAll() throws InterruptedException {
    for (Channel channel : List.copyOf(open)) {
      Channels.reset(channel);
      channel.closeFuture().await();
    }
  }

  /** Shuts down the event loops, which closes every connection. */
  @Override
  public void close() {
    eventLoops.shutdownGracefully();
  }
}
