/**
 * Reads the text of a user's SQL, without a server.
 *
 * <p>{@link org.questdbsf.sqltext.QueryText} makes a query safe to embed, and finds its tables with
 * {@code NamesInQuery}.
 *
 * <p>Must not depend on: {@code read}, {@code views} or {@code staged}.
 */
@org.questdbsf.Internal
package org.questdbsf.sqltext;
