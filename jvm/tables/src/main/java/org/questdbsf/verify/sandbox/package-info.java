/**
 * What a trial works with. Its {@link org.questdbsf.verify.sandbox.Sandbox} has connections and
 * {@code OwnTables}, most of which hold {@code Tick}s. A {@code BareConnection} shows what the
 * server does without the connector's guards. {@code Expect} compares, and {@code RefusalLog}
 * notices the statements that the connector did without. {@code Capability} decides whether a
 * server may lack a feature.
 *
 * <p>Must not depend on: the trials.
 */
@org.questdbsf.Internal
package org.questdbsf.verify.sandbox;
