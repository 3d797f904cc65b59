/**
 * Reads back the frames that this client encodes: {@link org.questdbsf.qwp.frame.StoredFrame} and
 * its {@link org.questdbsf.qwp.frame.StoredColumn}s. The test server has a decoder of its own, so
 * that neither hides a fault of the other.
 *
 * <p>May depend on: {@code qwp}.
 */
@org.questdbsf.Internal
package org.questdbsf.qwp.frame;
