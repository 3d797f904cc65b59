/**
 * Inspects frames without decoding them. {@code FramePeek} reads the start of a message, {@code
 * ReplayPlan} describes how to replay recovered frames, whose dictionary {@code RecoveredSymbols}
 * rebuilds, and {@code SymbolEpochs} which dictionary each frame uses.
 *
 * <p>May depend on: {@code error}, {@code slot.log}, {@code qwp}, {@code qwp.encode}. Must not
 * depend on: a connection.
 */
@org.questdbsf.Internal
package org.questdbsf.replay;
