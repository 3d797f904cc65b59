package org.questdbsf.spark.catalog;

import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.execution.CacheManager;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.write.SparkMethod;

/**
 * Invalidates Spark's cache under all names of a table. Spark caches by the name as it was written,
 * so {@code questdb.t}, {@code questdb.public.t} and {@code questdb.T} are three tables to it, and
 * a statement refreshes only its own. Thread-safe.
 *
 * <p>REFRESH TABLE and UNCACHE TABLE would load the table once for each name, wait for its log, and
 * fail if it is gone. The cache's own methods go by name, and reach no server for a table that is
 * not cached.
 */
public final class CachedTables {
  /** The only namespace, which a name may leave out. */
  public static final String PUBLIC = "public";

  private final String catalog;

  /** The names that differ in case from the usual two, by the table's folded name. */
  private final Map<String, Set<Identifier>> unusual = new ConcurrentHashMap<>();

  public CachedTables(String catalog) {
    this.catalog = catalog;
  }

  /** The catalog's name. */
  public String catalog() {
    return catalog;
  }

  /** Notes the name by which Spark has loaded a table. */
  public void loaded(String table, Identifier name) {
    if (!usualNames(table).contains(name)) {
      unusual.computeIfAbsent(Names.fold(table), key -> ConcurrentHashMap.newKeySet()).add(name);
    }
  }

  private static Set<Identifier> usualNames(String table) {
    return Set.of(Identifier.of(new String[0], table), Identifier.of(new String[] {PUBLIC}, table));
  }

  /**
   * Has Spark read a table again when it is next used. Before Spark 4.1, this uncaches it.
   *
   * @param except the name for which Spark does so itself, or null
   */
  public void refresh(SparkSession session, String table, Identifier except) {
    CacheManager cache = session.sharedState().cacheManager();
    Optional<SparkMethod> recache = SparkMethod.find(cache, "recacheTableOrView", 3);
    if (recache.isEmpty()) {
      uncache(session, table, except);
    } else {
      names(session, table, except)
          .forEach(name -> recache.get().call(session, parts(session, name), true));
    }
  }

  /** As {@link #refresh}, but removes the table and what was computed from it from the cache. */
  public void uncache(SparkSession session, String table, Identifier except) {
    CacheManager cache = session.sharedState().cacheManager();
    Optional<SparkMethod> newer = SparkMethod.find(cache, "uncacheTableOrView", 4);
    Optional<SparkMethod> older = SparkMethod.find(cache, "uncacheTableOrView", 3);
    for (Identifier name : names(session, table, except)) {
      if (newer.isPresent()) {
        newer.get().call(session, parts(session, name), true, false);
      } else if (older.isPresent()) {
        older.get().call(session, parts(session, name), true);
      } else {
        cache.clearCache(); // this Spark cannot find a table by name, and none may be stale
      }
    }
  }

  private Set<Identifier> names(SparkSession session, String table, Identifier except) {
    Set<Identifier> names = new HashSet<>();
    if (!session.sharedState().cacheManager().isEmpty()) {
      names.addAll(usualNames(table));
      names.addAll(unusual.getOrDefault(Names.fold(table), Set.of()));
      names.remove(except);
    }
    return names;
  }

  /** A name as the Scala sequence that the cache takes. */
  private Object parts(SparkSession session, Identifier name) {
    String text =
        Stream.of(Stream.of(catalog), Stream.of(name.namespace()), Stream.of(name.name()))
            .flatMap(parts -> parts.map(TableProperties::quoted))
            .collect(Collectors.joining("."));
    return SparkMethod.find(session.sessionState().sqlParser(), "parseMultipartIdentifier", 1)
        .orElseThrow()
        .call(text);
  }
}
