/**
 * Protocol-independent access to a server: {@link org.questdbsf.net.Endpoint}, {@link
 * org.questdbsf.net.ConnectSettings}, {@link org.questdbsf.net.Credentials}, and one HTTP request
 * with its response ({@code Dialer} with {@code TlsContexts}, then {@code HttpExchange}). {@link
 * org.questdbsf.net.HostTracker} and {@link org.questdbsf.net.Backoff} decide which host to try and
 * when, and {@link org.questdbsf.net.HostRound} what their failures mean together. {@link
 * org.questdbsf.net.Retry} repeats such rounds. Each request logs in through {@link
 * org.questdbsf.net.Login}, which bridges the rotation of a secret. {@code ResponseSanitizer}
 * removes credentials and control characters from responses. {@code JsonString} writes JSON
 * strings.
 *
 * <p>For proxies, {@code Tunnel} goes through a forward one, {@code ClientCertificate} identifies
 * the client, and {@code ProxyRefusal} explains their answers.
 *
 * <p>{@link org.questdbsf.net.Server} holds what a process knows of a server. Its {@link
 * org.questdbsf.net.ConnectionPermits} keep send loops within a {@link
 * org.questdbsf.net.ConnectionBudget}.
 *
 * <p>Three packages build on it: {@code net.ws}, the WebSocket for messages, {@code net.query}, the
 * one for queries, and {@code net.sql}.
 *
 * <p>May depend on: {@code error}, {@code runtime}; Netty, but only what 4.1.96 and 4.2 have in
 * common.
 */
@org.questdbsf.Internal
package org.questdbsf.net;
