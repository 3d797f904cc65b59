package org.questdbsf.testserver;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A snapshot of the server's counters.
 *
 * <p>Durable counters are saved in the database root with each commit. They survive SIGKILL and
 * continue after a restart on the same root. A message, replayed or not, counts as received once
 * its rows are committed. It counts as acknowledged just before its OK is written to the socket.
 *
 * @param connections WebSocket connections open now
 * @param connectionsTotal WebSocket connections accepted by this process
 * @param messagesReceived durable
 * @param rowsReceived durable
 * @param messagesAcked durable
 * @param rowsAcked durable
 * @param rowsUnacked rows received but not acknowledged on open connections
 * @param rowsUnackedAtLastStop {@code rowsUnacked} when the previous process on this root stopped
 *     or was killed; 0 for a new root
 * @param nacks error replies sent by this process
 * @param pings PING frames received by this process
 * @param upgradesRefused upgrades that this process answered with a status other than 101
 */
public record Counters(
    long connections,
    long connectionsTotal,
    long messagesReceived,
    long rowsReceived,
    long messagesAcked,
    long rowsAcked,
    long rowsUnacked,
    long rowsUnackedAtLastStop,
    long nacks,
    long pings,
    long upgradesRefused) {

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("connections", connections);
    json.put("connections_total", connectionsTotal);
    json.put("messages_received", messagesReceived);
    json.put("rows_received", rowsReceived);
    json.put("messages_acked", messagesAcked);
    json.put("rows_acked", rowsAcked);
    json.put("rows_unacked", rowsUnacked);
    json.put("rows_unacked_at_last_stop", rowsUnackedAtLastStop);
    json.put("nacks", nacks);
    json.put("pings", pings);
    json.put("upgrades_refused", upgradesRefused);
    return json;
  }
}
