/**
 * Inspects frames without decoding them. {@code FramePeek} reads what the send loop wants to know
 * of a message, {@code FrameReader} fetches one from the ring, {@code ReplayPlan} says what the
 * frames that a slot held when it was opened ask of the loop ({@code RecoveredSymbols}), and {@code
 * SymbolEpochs} which dictionary each frame uses.
 *
 * <p>May depend on: {@code error}, {@code slot.log}, {@code qwp}, {@code qwp.encode}. Must not
 * depend on: a connection.
 */
package org.questdbsf.replay;
