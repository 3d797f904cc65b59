package org.questdbsf.read;

import java.io.Serializable;
import java.util.List;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.Names;
import org.questdbsf.sqltext.QueryText;

/**
 * What a user asked to read: a table, a view or a query.
 *
 * @param name of the table or view; null for a query
 * @param from a quoted name or a parenthesized query
 * @param tables the names, in lower case, that may be tables or views which it reads directly
 */
public record ReadSource(String name, String from, List<String> tables) implements Serializable {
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
    return new ReadSource(null, query.subquery(), query.tables());
  }

  /** A statement that has run, for the tables that it has read. It cannot be read again. */
  public static ReadSource ofStatement(String text) {
    return new ReadSource(null, text, QueryText.namesIn(text));
  }

  /** For messages. */
  @Override
  public String toString() {
    return name == null ? "query" : "table '" + name + "'";
  }
}
