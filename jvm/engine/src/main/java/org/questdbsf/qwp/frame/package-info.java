/**
 * The engine's one parser of stored frames. {@link org.questdbsf.qwp.frame.FramePeek} reads the
 * start of a message, {@code StoredTable} and {@code StoredColumn} its layout, and {@link
 * org.questdbsf.qwp.frame.StoredFrame} gives the values of a frame that this client has encoded.
 * The test server has a decoder of its own, so that neither hides a fault of the other.
 *
 * <p>May depend on: {@code qwp}, {@code qwp.encode}.
 */
@org.questdbsf.Internal
package org.questdbsf.qwp.frame;
