/**
 * Says how to send stored frames again. {@code ReplayPlan} describes the recovered frames, whose
 * dictionary {@code RecoveredSymbols} rebuilds, and {@code SymbolEpochs} knows which dictionary
 * each frame uses.
 *
 * <p>May depend on: {@code error}, {@code slot.log}, {@code qwp} and its packages. Must not depend
 * on: a connection.
 */
@org.questdbsf.Internal
package org.questdbsf.replay;
