package org.questdbsf.read;

import java.io.Serializable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.Names;

/**
 * What a user asked to read: a table, a view or a query.
 *
 * @param name of the table or view; null for a query
 * @param from a quoted name or a parenthesized query
 * @param words in lower case; the tables and views that it reads directly are among them
 */
public record ReadSource(String name, String from, List<String> words) implements Serializable {

  /**
   * The columns of a source at one time.
   *
   * @param table the name as the server spells it; null if the rows are computed, as in a view
   * @param types the server's type by column name, in order
   * @param designated the designated timestamp of a table; otherwise null
   */
  public record Shape(String table, Map<String, String> types, String designated) {}

  /**
   * A table or a view.
   *
   * @throws SfException NAME_INVALID
   */
  public static ReadSource named(String name) {
    return new ReadSource(name, Sql.identifier(name), List.of(Names.fold(name)));
  }

  /**
   * A query.
   *
   * @throws SfException CONFIG_INVALID_VALUE if the text could be more than one query
   */
  public static ReadSource query(String text) {
    QueryText query = QueryText.of(text);
    return new ReadSource(null, query.subquery(), query.words());
  }

  /**
   * Asks a server for the columns.
   *
   * @throws SfException TABLE_MISSING
   */
  public Shape describe(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    if (name == null) {
      SqlResult header = sql.query(host, "SELECT * FROM " + from + " LIMIT 0");
      Map<String, String> types = new LinkedHashMap<>();
      for (int i = 0; i < header.columns().size(); i++) {
        types.put(header.columns().get(i), header.types().get(i));
      }
      return new Shape(null, types, null);
    }
    Optional<TableDescription> found = ServerTables.describe(sql, host, name);
    if (found.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISSING,
          "table '%s' does not exist on %s; correct the name, or set query for a SELECT."
              .formatted(name, host));
    }
    TableDescription table = found.get();
    return table.kind() == TableDescription.Kind.VIEW
        ? new Shape(null, table.columns(), null)
        : new Shape(table.name(), table.columns(), table.designated().orElse(null));
  }

  /**
   * Waits until the tables behind this source have applied all that is acknowledged by now.
   *
   * @throws SfException TABLE_SUSPENDED
   */
  public void awaitApplied(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    SqlResult behind =
        sql.query(host, "SELECT name FROM wal_tables() WHERE writerTxn < sequencerTxn");
    Set<String> read = behind.rows().isEmpty() ? Set.of() : throughViews(sql, host);
    for (List<Object> row : behind.rows()) {
      String table = (String) row.get(0);
      if (read.contains(Names.fold(table))) {
        ServerTables.awaitApplied(sql, host, table, ServerTables.PATIENCE_MILLIS);
      }
    }
  }

  /** The words, and those of every view that they name. */
  private Set<String> throughViews(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    Map<String, String> views = new HashMap<>();
    for (List<Object> row : sql.query(host, "SELECT view_name, view_sql FROM views()").rows()) {
      views.put(Names.fold((String) row.get(0)), (String) row.get(1));
    }
    Set<String> all = new HashSet<>();
    Deque<String> open = new ArrayDeque<>(words);
    while (!open.isEmpty()) {
      String word = open.pop();
      if (all.add(word) && views.get(word) != null) {
        open.addAll(QueryText.of(views.get(word)).words());
      }
    }
    return all;
  }

  /** For messages. */
  @Override
  public String toString() {
    return name == null ? "query" : "table '" + name + "'";
  }
}
