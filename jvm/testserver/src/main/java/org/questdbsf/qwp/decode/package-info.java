/**
 * QWP messages to rows: {@link org.questdbsf.qwp.decode.MessageDecoder} (with {@code Cursor} and
 * {@code ColumnDecoder}) makes a {@link org.questdbsf.qwp.decode.QwpMessage} of tables and columns;
 * {@link org.questdbsf.qwp.decode.ConnectionSymbols} is the dictionary of the connection.
 *
 * <p>Only the test server and tests use it. The product does not decode rows.
 *
 * <p>No disk, no network, no threads. May depend on: {@code qwp}. Must not depend on: {@code
 * qwp.encode}. What one room writes and the other reads is proven by two implementations.
 */
package org.questdbsf.qwp.decode;
