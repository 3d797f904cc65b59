package org.questdbsf.net;

import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;

/**
 * All that a context knows of one server, as one login sees it. A server is the hosts of an {@code
 * addr}. Higher packages keep their parts here: the SQL connection, the tables with the release,
 * the limits, and the driver's watch. Thread-safe.
 */
public final class Server {
  /** So many of the latest are kept although nobody holds them. */
  static final int MAX_KEPT = 16;

  private static final PerContext<Known> KNOWN = PerContext.of(Known::new);

  /** The login names its secret as the user did, so it outlasts a rotation. Never display it. */
  private record Key(Set<Endpoint> hosts, List<Object> login) {}

  final Clock clock;
  private final ConnectionPermits permits;
  private final Map<Endpoint, Host> hosts = new ConcurrentHashMap<>();
  private final Map<Class<?>, Object> parts = new ConcurrentHashMap<>();

  private Server(Clock clock, ConnectionPermits permits) {
    this.clock = clock;
    this.permits = permits;
  }

  /** The server that these settings lead to. */
  public static Server of(ConnectSettings settings, EngineContext context) {
    TlsSettings tls = settings.tlsSettings();
    List<Object> login =
        Arrays.asList(
            settings.credentials(),
            settings.owner(),
            settings.sqlPath(),
            settings.tls(),
            tls.verify(),
            tls.roots(),
            tls.client(),
            settings.route());
    return KNOWN.in(context).get(new Key(Set.copyOf(settings.endpoints()), login), context.clock());
  }

  /**
   * A context's servers. One lives while a client or a connection holds it, or it is among the
   * latest. So a job that gets a new token for each write does not fill the heap, and no sender
   * loses its server to that job.
   */
  private static final class Known {
    private final Map<Key, WeakReference<Server>> all = new HashMap<>();
    private final Set<Server> latest =
        Collections.newSetFromMap(new LruMap<>(MAX_KEPT)); // the least recently used first

    synchronized Server get(Key key, Clock clock) {
      WeakReference<Server> known = all.get(key);
      Server server = known == null ? null : known.get();
      if (server == null) {
        all.values().removeIf(other -> other.refersTo(null));
        server = new Server(clock, permits(key.hosts(), clock));
        all.put(key, new WeakReference<>(server));
      }
      latest.add(server);
      return server;
    }

    private ConnectionPermits permits(Set<Endpoint> hosts, Clock clock) {
      return all.entrySet().stream()
          .filter(other -> other.getKey().hosts().equals(hosts))
          .map(other -> other.getValue().get())
          .filter(Objects::nonNull)
          .map(Server::permits)
          .findAny()
          .orElseGet(() -> new ConnectionPermits(clock));
    }
  }

  /** All logins have the same permits, because the server counts their connections together. */
  public ConnectionPermits permits() {
    return permits;
  }

  /** What is known of one address. */
  public Host host(Endpoint endpoint) {
    return hosts.computeIfAbsent(endpoint, key -> new Host());
  }

  /** These hosts in their order, but those that have just failed last. */
  public List<Endpoint> byHealth(List<Endpoint> endpoints) {
    return endpoints.stream().sorted(Comparator.comparing(e -> host(e).isDown())).toList();
  }

  /** Whether any host has accepted this login. */
  boolean hasWorked() {
    return hosts.values().stream().anyMatch(Host::hasWorked);
  }

  /** Whether any host has accepted this login at this path. */
  boolean hasServed(String path) {
    return hosts.values().stream().anyMatch(host -> host.hasServed(path));
  }

  /** The paths that have worked at each address, for {@link #learn} in another process. */
  public Map<Endpoint, Set<String>> worked() {
    Map<Endpoint, Set<String>> paths = new HashMap<>();
    hosts.forEach((endpoint, host) -> paths.put(endpoint, new HashSet<>(host.paths)));
    return paths;
  }

  /** Takes over what has worked elsewhere, so that an outage is not taken for a wrong address. */
  public void learn(Map<Endpoint, Set<String>> worked) {
    worked.forEach((endpoint, paths) -> host(endpoint).paths.addAll(paths));
  }

  /** The server's one object of this type, which is created on first use. */
  public <T> T part(Class<T> type, Supplier<T> factory) {
    return type.cast(parts.computeIfAbsent(type, key -> factory.get()));
  }

  /** One address of the server. Times are clock nanoseconds. */
  public final class Host {
    /** A failure is remembered for this many times as long as it took to find out. */
    private static final int COST_FACTOR = 20;

    private final Map<Class<?>, Object> hostParts = new ConcurrentHashMap<>();
    private final Set<String> paths = ConcurrentHashMap.newKeySet();
    private final AtomicLong roundTrip = new AtomicLong(Long.MAX_VALUE);
    private volatile long downUntil = clock.nanoTime();

    /** Records that an attempt which began at this time got no usable answer. */
    public void failed(long began) {
      long now = clock.nanoTime();
      downUntil = now + COST_FACTOR * (now - began);
    }

    /** Records that an attempt succeeded. */
    public void answered() {
      downUntil = clock.nanoTime();
    }

    /** Records that QuestDB itself has answered, at this path, a request of this time. */
    void served(String path, long sentAt) {
      paths.add(path);
      roundTrip.accumulateAndGet(clock.nanoTime() - sentAt, Math::min);
    }

    /** Whether QuestDB has ever answered at this path. */
    public boolean hasServed(String path) {
      return paths.contains(path);
    }

    /** Whether QuestDB itself has answered here, at any path. */
    public boolean hasWorked() {
      return !paths.isEmpty();
    }

    /** The time of the quickest answer so far. */
    public long roundTripMillis() {
      return TimeUnit.NANOSECONDS.toMillis(roundTrip.get());
    }

    boolean isDown() {
      return downUntil - clock.nanoTime() > 0;
    }

    /** The host's one object of this type, which is created on first use. */
    public <T> T part(Class<T> type, Supplier<T> factory) {
      return type.cast(hostParts.computeIfAbsent(type, key -> factory.get()));
    }
  }
}
