package org.questdbsf.testserver;

import io.netty.handler.ssl.SslContext;
import io.questdb.cairo.CairoEngine;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * State shared by the handlers of one port.
 *
 * @param script this port's script
 * @param counters this port's counters
 * @param total supplies the response to {@code GET /qwp/counters}
 * @param credentials checked on every request
 * @param tls null for plain text
 * @param httpPort the real server's port on 127.0.0.1
 * @param engine the database
 * @param executor runs sessions
 */
record PortContext(
    Script script,
    PortCounters counters,
    Supplier<Object> total,
    CredentialCheck credentials,
    SslContext tls,
    int httpPort,
    CairoEngine engine,
    Executor executor) {}
