package org.questdbsf.read;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.sqltext.QueryText;
import org.questdbsf.sqltext.StoredQuery;
import org.questdbsf.swap.SwapNames;

/** The tables behind a {@link ReadSource}, through all its views, as a server has listed them. */
public final class SourceTables {
  private static final String BY_NAME =
      "SELECT view_name, view_sql, 0L applied, 0L logged FROM views() WHERE lower(view_name) IN"
          + " %1$s UNION ALL "
          + WalMetadata.positionsSql("%1$s")
          + " UNION ALL SELECT table_name, null, -1L, -1L FROM tables() WHERE strpos(table_name, '"
          + SwapNames.STAGING
          + "') > 0 UNION ALL SELECT table_name, null, -2L, -2L FROM tables() WHERE table_type IN"
          + " ('M', 'L') AND lower(table_name) IN %1$s";

  private static final int MAX_LIST_CHARS = 100_000;

  // What stands for the transactions in the rows of the last two parts.
  private static final Long TEMPORARY = -1L;
  private static final Long MATERIALIZED = -2L;

  /** The {@link #names}, each with its view's query or an empty text. */
  private final Map<String, String> queries = new HashMap<>();

  /** How many transactions each table has applied, by the server's spelling. */
  private final Map<String, Long> applied = new HashMap<>();

  /** How many its log has. */
  private final Map<String, Long> logged = new HashMap<>();

  /** The lower-case names of all temporary tables of staged writes. */
  private final Set<String> temporary = new TreeSet<>();

  /** The materialized and live views among the names. */
  private final Set<String> materialized = new TreeSet<>();

  private Set<String> bases = Set.of();

  private SourceTables() {}

  /** Asks by name, once for each level of views, so that other tables add nothing to the answer. */
  public static SourceTables of(ReadSource source, SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    return of(source.tables(), sql, host);
  }

  /** The tables that any statement may read. Its quotes and comments must be closed. */
  public static SourceTables ofStatement(String text, SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    return of(QueryText.namesIn(text), sql, host);
  }

  private static SourceTables of(Collection<String> names, SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    SourceTables all = new SourceTables();
    Set<String> open = new TreeSet<>(names);
    while (!open.isEmpty()) {
      Set<String> asked = firstOf(open);
      asked.forEach(table -> all.queries.put(table, ""));
      for (List<Object> row : sql.query(host, BY_NAME.formatted(listOf(asked))).rows()) {
        String found = (String) row.get(0);
        if (row.get(1) instanceof String view) {
          all.queries.put(Names.fold(found), view);
          open.addAll(StoredQuery.of(view).possibleTables());
        } else if (TEMPORARY.equals(row.get(2))) {
          all.temporary.add(Names.fold(found));
        } else if (MATERIALIZED.equals(row.get(2))) {
          all.materialized.add(Names.fold(found));
        } else {
          all.applied.put(found, (Long) row.get(2));
          all.logged.put(found, (Long) row.get(3));
        }
      }
      open.removeAll(all.queries.keySet());
    }
    return all;
  }

  /** As many as fit into one statement. Each value of a long IN list may pass for a name. */
  private static Set<String> firstOf(Set<String> names) {
    Set<String> first = new TreeSet<>();
    int length = 0;
    for (String name : names) {
      length += name.length() + "'', ".length();
      if (length > MAX_LIST_CHARS && !first.isEmpty()) {
        break;
      }
      first.add(name);
    }
    return first;
  }

  /** The {@link ReadSource#tables}, and those of every view among them. */
  public Set<String> names() {
    return queries.keySet();
  }

  /** The query of each view, and an empty text for each other name. */
  Collection<String> viewQueries() {
    return queries.values();
  }

  /** The materialized and live views among the {@link #names}. */
  public Set<String> materialized() {
    return materialized;
  }

  /** The names that a wait must cover: the materialized views, and the tables that are behind. */
  public Set<String> inDoubt() {
    Set<String> names = new TreeSet<>(materialized);
    logged.keySet().stream()
        .filter(table -> applied.get(table) < logged.get(table))
        .forEach(table -> names.add(Names.fold(table)));
    return names;
  }

  /**
   * Waits for the refreshes of the materialized views.
   *
   * @return the same tables, as they are then
   * @throws SfException TABLE_SUSPENDED
   */
  public SourceTables afterRefresh(SourceWait wait) throws SqlFailure, InterruptedException {
    if (materialized.isEmpty()) {
      return this;
    }
    Set<String> found = wait.await(materialized);
    SourceTables now = of(names(), wait.sql(), wait.host());
    now.bases = found;
    return now;
  }

  /** What the materialized views are computed from; known only {@link #afterRefresh}. */
  Set<String> bases() {
    return bases;
  }

  /** As floors (see {@link CursorSettings}), the last transaction that each table has shown. */
  public Map<String, Long> applied() {
    return applied;
  }

  /**
   * Waits until the tables have applied all that was acknowledged when they were listed.
   *
   * @return as floors, the last of these transactions
   * @throws SfException TABLE_SUSPENDED
   */
  public Map<String, Long> awaitApplied(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    for (Map.Entry<String, Long> last : logged.entrySet()) {
      if (applied.get(last.getKey()) < last.getValue()) {
        ServerTables.awaitApplied(sql, host, last.getKey(), ServerTables.TIMEOUT_MILLIS);
      }
    }
    return logged;
  }

  /** The temporary tables of all staged writes on the server, in lower case. */
  public Set<String> temporary() {
    return temporary;
  }

  private static String listOf(Set<String> names) {
    return names.stream().map(Sql::literal).collect(Collectors.joining(", ", "(", ")"));
  }
}
