/**
 * What a staged write shows to other drivers. Its {@link org.questdbsf.staged.claim.Claim} names
 * the times that it changes, and its {@code Heartbeat} shows that it is alive. A {@code
 * HeartbeatWatch} observes the heartbeats of others.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.claim;
