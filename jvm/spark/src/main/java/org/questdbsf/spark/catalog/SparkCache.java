package org.questdbsf.spark.catalog;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.catalog.table.TableNames;
import org.questdbsf.spark.internals.Sessions;

/**
 * Invalidates Spark's cache under all names of a table. Spark caches by the name as it was written,
 * so {@code questdb.t}, {@code questdb.public.t} and {@code questdb.T} are three tables to it, as
 * {@code questdb.s.t} and {@code questdb.`s.t`} are two, and a statement refreshes only its own.
 * Thread-safe.
 *
 * <p>REFRESH TABLE is only the fallback, because it loads the table once for each name, waits for
 * its log, and fails if it is gone.
 */
public final class SparkCache {
  private final String catalog;

  /** All names of each table that was loaded in another case than its own, by its folded name. */
  private final Map<String, Set<Identifier>> unusual = new ConcurrentHashMap<>();

  /** The threads that run the fallback, for which Spark calls the catalog back. */
  private final Set<Thread> refreshing = ConcurrentHashMap.newKeySet();

  public SparkCache(String catalog) {
    this.catalog = catalog;
  }

  /** The catalog's name. */
  public String catalog() {
    return catalog;
  }

  /** Notes the name by which Spark has loaded a table. */
  public void loaded(String table, Identifier name) {
    if (!TableNames.inSpark(table).contains(name)) {
      Set<Identifier> names =
          unusual.computeIfAbsent(Names.fold(table), key -> ConcurrentHashMap.newKeySet());
      names.addAll(TableNames.inSpark(table));
      names.add(name);
    }
  }

  /**
   * Has Spark read a table again when it is next used. Before Spark 4.1, this uncaches it.
   *
   * @param except the name for which Spark does so itself, or null
   */
  public void refresh(SparkSession session, String table, Identifier except) {
    invalidate(session, table, except, true);
  }

  /** As {@link #refresh}, but removes the table and what was computed from it from the cache. */
  public void uncache(SparkSession session, String table, Identifier except) {
    invalidate(session, table, except, false);
  }

  /** Never throws, because the statement has taken effect. */
  private void invalidate(SparkSession session, String table, Identifier except, boolean keep) {
    // A stopped application has no cache, and fails each call.
    if (session.sparkContext().isStopped() || refreshing.contains(Thread.currentThread())) {
      return;
    }
    Set<Identifier> names = new HashSet<>(TableNames.inSpark(table));
    names.addAll(unusual.getOrDefault(Names.fold(table), Set.of()));
    names.remove(except);
    for (Identifier name : names) {
      String text = TableNames.quoted(catalog, name);
      if (!Sessions.invalidate(session, text, keep)) {
        refreshing.add(Thread.currentThread());
        try {
          session.catalog().refreshTable(text);
        } catch (Exception e) { // Spark does not declare that of a missing table
          session.catalog().clearCache(); // the entry cannot be found, and none may be stale
        } finally {
          refreshing.remove(Thread.currentThread());
        }
      }
    }
  }
}
