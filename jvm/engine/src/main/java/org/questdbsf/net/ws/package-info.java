/**
 * The WebSocket that carries messages: {@link org.questdbsf.net.ws.QwpConnection} and what it
 * reports ({@link org.questdbsf.net.ws.ConnectionEvents}, {@link
 * org.questdbsf.net.ws.ServerReply}). Queries share its {@link
 * org.questdbsf.net.ws.WebSocketUpgrade}.
 *
 * <p>Internals, in order of use: {@code UpgradeHandler}, {@code FrameHandler}, {@code ClientFrame}
 * (a message framed in place, in {@code MessageBuffers}), {@code ReplyDecoder}. {@link
 * org.questdbsf.net.ws.DurableAckLedger} is a plain state machine without a socket.
 *
 * <p>May depend on: {@code net}, {@code runtime}. This package does not know what a message
 * contains, what a slot is, or who sends.
 */
@org.questdbsf.Internal
package org.questdbsf.net.ws;
