/**
 * SQL over HTTP: {@link org.questdbsf.net.sql.SqlOverHttp} runs statements on the {@code
 * KeptConnection} that a process shares for each server. {@code SqlPaths} chooses the path. {@code
 * SqlExchange} is one request; {@code JsonReader} parses the response.
 *
 * <p>{@code SqlOverQwp} answers the statements that are too long for a URL. {@code QwpStatement}
 * runs one, and {@code QwpValues} converts its rows.
 *
 * <p>{@link org.questdbsf.net.sql.SqlOnce} sends a user's statement, and never repeats it. {@code
 * OwnedBy} adds the owner to the statements of both.
 *
 * <p>May depend on: {@code error}, {@code lexer}, {@code qwp}, {@code qwp.result}, {@code net},
 * {@code net.query}, {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.net.sql;
