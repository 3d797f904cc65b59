package org.questdbsf.metadata;

import java.net.HttpURLConnection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Reads a server's settings. In QuestDB, all queries of {@code SHOW PARAMETERS} share one iterator,
 * so one that overlaps another can miss a row, get another setting's value, or fail.
 */
public final class ServerSettings {
  static final int ATTEMPTS = 8;

  /** Runs a query on one server. */
  public interface Query {
    List<List<Object>> rows(String sql) throws SqlFailure, InterruptedException;
  }

  private ServerSettings() {}

  /** The values of those of these settings that the server shows. */
  public static Map<String, String> read(Query server, String... names)
      throws SqlFailure, InterruptedException {
    List<String> wanted = List.of(names);
    // The name comes last, so it differs if the iterator has moved on before the value was read.
    String sql =
        "SELECT value, property_path FROM (SHOW PARAMETERS) WHERE "
            + wanted.stream()
                .map(name -> "property_path = " + Sql.literal(name))
                .collect(Collectors.joining(" OR "));
    Map<String, String> values = new HashMap<>();
    for (int attempt = 1; attempt <= ATTEMPTS && values.size() < wanted.size(); attempt++) {
      try {
        for (List<Object> row : server.rows(sql)) {
          if (row.size() == 2 && row.get(1) instanceof String name && wanted.contains(name)) {
            values.put(name, String.valueOf(row.get(0)));
          }
        }
      } catch (SqlFailure e) {
        if (attempt == ATTEMPTS || e.httpStatus() != HttpURLConnection.HTTP_INTERNAL_ERROR) {
          throw e;
        }
      }
    }
    return values;
  }

  /** A positive number among the results of {@link #read}. */
  public static long number(Map<String, String> shown, String name, long otherwise) {
    String text = shown.getOrDefault(name, "").replace("_", "");
    return text.matches("[1-9][0-9]{0,14}") ? Long.parseLong(text) : otherwise;
  }
}
