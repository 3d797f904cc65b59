package org.questdbsf.check;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Scanner;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.JsonString;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * Runs NUL-terminated SQL statements from standard input and answers each with a line of JSON:
 * {@code {"status": 200, "error": null}}. The status is the HTTP status, or 0 if no server
 * answered; whether the statement ran is then unknown. The server is the first one of the connect
 * string in {@code QDB_CLIENT_CONF}.
 */
public final class SqlCommand {
  private SqlCommand() {}

  /** Runs until the input ends. */
  public static void main(String[] args) throws InterruptedException {
    SenderConfig config = SenderConfig.fromEnvironment();
    Endpoint server = config.endpoints().get(0);
    SqlOverHttp sql = new SqlOverHttp(config.connectSettings());
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    try (Scanner statements = new Scanner(System.in, StandardCharsets.UTF_8)) {
      statements.useDelimiter("\0");
      while (statements.hasNext()) {
        out.println(execute(sql, server, statements.next()));
      }
    }
  }

  private static String execute(SqlOverHttp sql, Endpoint server, String statement)
      throws InterruptedException {
    try {
      sql.query(server, statement);
      return "{\"status\": 200, \"error\": null}";
    } catch (SqlFailure e) {
      String error = e.serverMessage() == null ? e.getMessage() : e.serverMessage();
      return "{\"status\": %s, \"error\": %s}".formatted(e.httpStatus(), JsonString.quote(error));
    }
  }
}
