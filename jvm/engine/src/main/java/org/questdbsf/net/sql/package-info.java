/**
 * SQL over HTTP: {@link org.questdbsf.net.sql.SqlOverHttp} runs single queries, {@link
 * org.questdbsf.net.sql.SqlOverHttp.Session} keeps its connection for some seconds. {@code
 * SqlExchange} is one request; {@code JsonReader} parses the response.
 *
 * <p>May depend on: {@code net}, {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.net.sql;
