/**
 * SQL over HTTP: {@link org.questdbsf.net.sql.SqlOverHttp} runs single queries, {@link
 * org.questdbsf.net.sql.SqlOverHttp.Session} keeps its connection for some seconds. {@code
 * SqlExchange} is one request; {@code JsonReader} parses the response.
 *
 * <p>{@code SqlOverQwp} answers the statements that are too long for a URL. {@code QwpStatement}
 * runs one, and {@code QwpValues} converts its rows.
 *
 * <p>May depend on: {@code error}, {@code qwp}, {@code qwp.result}, {@code net}, {@code net.query},
 * {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.net.sql;
