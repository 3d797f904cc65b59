package org.questdbsf.net;

import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Resolves host names with a timeout. The system resolver supports neither interrupts nor timeouts,
 * so it runs on at most two daemon threads, which exit after ten idle seconds. Concurrent lookups
 * of one name share the result.
 */
final class HostLookup {
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          2,
          2,
          10,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          new DefaultThreadFactory("questdb-sf-lookup", true));

  private final ConcurrentMap<String, CompletableFuture<InetAddress[]>> running =
      new ConcurrentHashMap<>();

  HostLookup() {
    threads.allowCoreThreadTimeOut(true);
  }

  /** Returns all addresses of a host. Does not block for an IP literal. */
  InetAddress[] lookup(String host, long timeoutMillis)
      throws UnknownHostException, TimeoutException, InterruptedException {
    byte[] literal = NetUtil.createByteArrayFromIpAddressString(host);
    if (literal != null) {
      return new InetAddress[] {InetAddress.getByAddress(literal)};
    }
    try {
      return start(host).get(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnknownHostException unknown) {
        throw unknown;
      }
      throw new IllegalStateException("look-up of " + host, e.getCause());
    }
  }

  private CompletableFuture<InetAddress[]> start(String host) {
    CompletableFuture<InetAddress[]> lookup =
        running.computeIfAbsent(
            host, h -> CompletableFuture.supplyAsync(() -> allAddresses(h), threads));
    lookup.whenComplete((found, failure) -> running.remove(host, lookup));
    return lookup;
  }

  private static InetAddress[] allAddresses(String host) {
    try {
      return InetAddress.getAllByName(host);
    } catch (UnknownHostException e) {
      throw new CompletionException(e);
    }
  }
}
