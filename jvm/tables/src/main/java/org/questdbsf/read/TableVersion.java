package org.questdbsf.read;

import java.io.Serializable;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlResult;

/**
 * Which table has a name, and how many transactions its log has and has applied; -1 without a log.
 *
 * @param identity as in {@link org.questdbsf.metadata.TableDescription}; empty if there is no table
 */
public record TableVersion(String identity, long applied, long logged) implements Serializable {
  static final TableVersion NONE = new TableVersion("", -1, -1);

  private static final String QUERY =
      "SELECT concat("
          + WalMetadata.JOINED_POSITION
          + ", ' ', directoryName, id%s) version FROM tables() t "
          + WalMetadata.JOIN
          + " WHERE %s";

  /** The query for at most one text, which {@link #parse} reads. */
  static String query(String table) {
    return QUERY.formatted("", hasName(table));
  }

  /** As {@link #query}, with more at the end of the text, and for further tables. */
  static String query(String table, String moreArguments, String orCondition) {
    return QUERY.formatted(", " + moreArguments, hasName(table) + " OR (" + orCondition + ")");
  }

  static String hasName(String table) {
    return "lower(table_name) = lower(%s)".formatted(Sql.literal(table));
  }

  static TableVersion of(SqlResult result) {
    return result.rows().isEmpty() ? NONE : parse((String) result.rows().get(0).get(0));
  }

  static TableVersion parse(String text) {
    String[] parts = text.split(" ", 3);
    return new TableVersion(parts[2], Long.parseLong(parts[0]), Long.parseLong(parts[1]));
  }

  /** Whether an equal version later on proves that the rows have not changed. */
  boolean isSettled() {
    return logged >= 0 && applied == logged;
  }
}
