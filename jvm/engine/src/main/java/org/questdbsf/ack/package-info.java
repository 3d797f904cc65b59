/**
 * Matches acknowledgements to frames and audits them: {@code InFlight} (maps sequence numbers to
 * frames), {@code OkAudit} (whether the rows were committed), built on {@code FrameCommits} and
 * {@code TableNumbers}.
 *
 * <p>Bookkeeping for one connection, on the loop's thread. May depend on: {@code qwp}, {@code
 * qwp.frame}, values of {@code net.ws} and {@code metadata}. Must not depend on: a ring, a socket.
 */
@org.questdbsf.Internal
package org.questdbsf.ack;
