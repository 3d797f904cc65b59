/**
 * The trials of {@code questdb-sf verify}. {@link org.questdbsf.verify.trials.Trials} lists them,
 * and each class whose name ends in {@code Trials} has those of one subject.
 *
 * <p>A trial runs the connector's own code, and compares the effect with rows that it has computed
 * itself. Its own SQL only sets the scene and looks at the result. It sends nothing that is known
 * to harm a server.
 */
@org.questdbsf.Internal
package org.questdbsf.verify.trials;
