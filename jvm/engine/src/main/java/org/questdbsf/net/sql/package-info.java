/**
 * SQL over HTTP: {@link org.questdbsf.net.sql.SqlOverHttp} runs single queries, {@link
 * org.questdbsf.net.sql.SqlSession} keeps its connection for some seconds ({@code ParkedHandler}).
 * {@code SqlExchange} is the request, {@code JsonReader} reads the answer.
 *
 * <p>May depend on: {@code net}, {@code runtime}.
 */
package org.questdbsf.net.sql;
