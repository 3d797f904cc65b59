package org.questdbsf.testserver;

import java.util.List;
import java.util.Map;

/**
 * A snapshot of what all ports did on {@code /read/v1} since the process started.
 *
 * @param connections connections open now
 * @param connectionsTotal connections accepted
 * @param queries statements started
 * @param batches result batches sent
 * @param bytesSent bytes of all QWP frames sent, without WebSocket headers
 */
public record ReadCounters(
    long connections, long connectionsTotal, long queries, long batches, long bytesSent) {

  static ReadCounters total(List<PortCounters> ports) {
    return new ReadCounters(
        ports.stream().mapToLong(port -> port.readConnections.get()).sum(),
        ports.stream().mapToLong(port -> port.readConnectionsTotal.get()).sum(),
        ports.stream().mapToLong(port -> port.readQueries.get()).sum(),
        ports.stream().mapToLong(port -> port.readBatches.get()).sum(),
        ports.stream().mapToLong(port -> port.readBytesSent.get()).sum());
  }

  Map<String, Object> toJson() {
    return Map.of(
        "read_connections", connections,
        "read_connections_total", connectionsTotal,
        "read_queries", queries,
        "read_batches", batches,
        "read_bytes_sent", bytesSent);
  }
}
