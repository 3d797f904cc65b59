/**
 * The WebSocket that carries a query and its result: {@link
 * org.questdbsf.net.query.QueryConnection}.
 *
 * <p>May depend on: {@code net}, {@code net.ws}, {@code runtime}. This package does not know what a
 * message contains.
 */
@org.questdbsf.Internal
package org.questdbsf.net.query;
