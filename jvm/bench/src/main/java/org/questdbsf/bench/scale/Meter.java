package org.questdbsf.bench.scale;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/** An engine context, and what its senders have used since it was made. One at a time. */
final class Meter implements AutoCloseable {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private final ServerProcess server;
  private final ServerProcess.Counts atStart;
  private final EngineContext context;
  private final AtomicLong sideFileBytes = new AtomicLong();
  private final long descriptorsAtStart;
  private final Map<Long, Long> cpuAtStart = new HashMap<>();
  private long sqlOfFirstBatch;
  private long connectionsOfFirstBatch;

  Meter(ServerProcess server) throws IOException {
    this.server = server;
    this.atStart = server.counts();
    Object disk =
        Proxy.newProxyInstance(
            DiskIo.class.getClassLoader(),
            new Class<?>[] {DiskIo.class},
            (proxy, method, arguments) -> countWrites(method, arguments));
    this.context = new EngineContext(Clock.SYSTEM, (DiskIo) disk);
    this.descriptorsAtStart = descriptors();
    for (long id : THREADS.getAllThreadIds()) {
      cpuAtStart.put(id, THREADS.getThreadCpuTime(id));
    }
  }

  /** Frames go through maps, so these bytes are those of a slot's other files. */
  private Object countWrites(Method method, Object[] arguments) throws Throwable {
    if (arguments != null && arguments[arguments.length - 1] instanceof byte[] bytes) {
      sideFileBytes.addAndGet(bytes.length);
    }
    try {
      return method.invoke(DiskIo.PRODUCTION, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  EngineContext context() {
    return context;
  }

  /** Separates the SQL of connecting and of the first batch from that of later batches. */
  void firstBatchDone() throws IOException {
    ServerProcess.Counts now = server.counts();
    sqlOfFirstBatch = now.sqlRequests() - atStart.sqlRequests();
    connectionsOfFirstBatch = now.sqlConnections() - atStart.sqlConnections();
  }

  /**
   * Reads the figures. Call it while the senders are open.
   *
   * @param rows how many the server must have received
   */
  Map<String, Long> read(long rows) throws IOException {
    Map<String, Long> figures = new LinkedHashMap<>();
    figures.put("cpu_ms", cpuNanos() / 1_000_000);
    figures.put("threads", (long) engineThreads().size());
    figures.put("descriptors", descriptors() - descriptorsAtStart);
    figures.put("memory_mib", memoryBytes() >> 20);
    ServerProcess.Counts now = server.counts();
    if (now.rows() - atStart.rows() != rows) {
      throw new IllegalStateException(
          now.rows() - atStart.rows() + " of " + rows + " rows arrived");
    }
    figures.put("sql_first", sqlOfFirstBatch);
    figures.put("sql_later", now.sqlRequests() - atStart.sqlRequests() - sqlOfFirstBatch);
    figures.put("sql_connections", connectionsOfFirstBatch);
    figures.put("side_files_kib", sideFileBytes.get() >> 10);
    return figures;
  }

  /** Of Java threads only: the compiler's and the collector's work depends on earlier cases. */
  private long cpuNanos() {
    return Arrays.stream(THREADS.getAllThreadIds())
        .map(id -> Math.max(0, THREADS.getThreadCpuTime(id) - cpuAtStart.getOrDefault(id, 0L)))
        .sum();
  }

  /** The whole JVM's live heap and direct buffers. Mapped files are the system's page cache. */
  private static long memoryBytes() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed()
        + ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> pool.getName().equals("direct"))
            .mapToLong(BufferPoolMXBean::getMemoryUsed)
            .sum();
  }

  private static long descriptors() {
    return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getOpenFileDescriptorCount();
  }

  private static List<Thread> engineThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("questdb-sf"))
        .toList();
  }

  /** Waits for the engine's threads, so that the next case starts without their descriptors. */
  @Override
  public void close() throws Exception {
    context.close();
    for (Thread thread : engineThreads()) {
      thread.join(10_000);
    }
  }
}
