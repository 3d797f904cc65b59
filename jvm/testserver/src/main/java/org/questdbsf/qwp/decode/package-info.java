/**
 * Decodes QWP messages into rows. {@link org.questdbsf.qwp.decode.MessageDecoder} uses {@code
 * Cursor} and {@code ColumnDecoder} to build a {@link org.questdbsf.qwp.decode.QwpMessage}. {@link
 * org.questdbsf.qwp.decode.ConnectionSymbols} holds the connection's dictionary.
 *
 * <p>Only the test server and tests use this package. The engine parses stored frames itself.
 *
 * <p>No disk, no network, no threads. May depend on: {@code qwp}. Must not depend on: {@code
 * qwp.encode}. The encoder and decoder stay independent so that each checks the other.
 */
@org.questdbsf.Internal
package org.questdbsf.qwp.decode;
