/**
 * The messages of a query (docs/internals/protocol.md, "Reading"). {@link
 * org.questdbsf.qwp.result.QueryMessages} makes the client's, and {@link
 * org.questdbsf.qwp.result.ResultDecoder} checks the server's and fills a {@link
 * org.questdbsf.qwp.result.ResultBatch}. {@link org.questdbsf.qwp.result.ResultSchema} tells the
 * columns of a result that was not planned.
 *
 * <p>May depend on: {@code error}, {@code qwp}. This package knows no socket.
 */
@org.questdbsf.Internal
package org.questdbsf.qwp.result;
