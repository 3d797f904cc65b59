package org.questdbsf.spark.sql;

import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Endpoint;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.internals.SessionSettings;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOptions;

/**
 * Finds the settings of a statement. Options that name no server are laid over those of the
 * session's catalog. A statement may drop a table, so no server is guessed among several.
 */
final class SessionServer {
  private static final String CATALOGS = "spark.sql.catalog.";
  private static final String CATALOG_CLASS = "org.questdbsf.spark.QuestDbCatalog";

  private SessionServer() {}

  static ReadOptions of(SparkSession spark, Map<String, String> options) {
    Map<String, String> given = new TreeMap<>();
    options.forEach((key, value) -> {
      if (value != null) {
        given.put(key.toLowerCase(Locale.ROOT), value);
      }
    });
    if (Stream.of("addr", "host", "port", "connect_string").anyMatch(given::containsKey)) {
      return ReadOptions.ofStatement(options);
    }
    Map<String, ReadOptions> found = inCatalogs(SessionSettings.all(spark), given);
    String variable = SenderConfig.ENVIRONMENT_VARIABLE;
    if (found.isEmpty()) {
      return ReadOptions.ofStatement(options);
    } else if (found.containsKey(spark.catalog().currentCatalog())) {
      return found.get(spark.catalog().currentCatalog());
    }
    ReadOptions first = found.values().iterator().next();
    if (!System.getenv().getOrDefault(variable, "").isBlank()) {
      found.put(variable, ReadOptions.ofStatement(Map.of()));
    }
    Set<Set<Endpoint>> servers = new HashSet<>();
    found.values().forEach(one -> servers.add(Set.copyOf(one.connection().endpoints())));
    if (servers.size() > 1) {
      throw OptionRules.conflict(
          ("addr is not set, and %s name different servers. Set addr or connect_string, or choose"
                  + " a catalog with USE.")
              .formatted(String.join(" and ", found.keySet())));
    }
    return first;
  }

  private static Map<String, ReadOptions> inCatalogs(
      Map<String, String> settings, Map<String, String> given) {
    Map<String, ReadOptions> byName = new TreeMap<>();
    settings.forEach((key, value) -> {
      if (key.startsWith(CATALOGS) && value.strip().equals(CATALOG_CLASS)) {
        Map<String, String> all = new CatalogOptions(below(key + ".", settings)).forStatement();
        all.putAll(given);
        byName.put(key.substring(CATALOGS.length()), ReadOptions.ofStatement(all));
      }
    });
    return byName;
  }

  private static Map<String, String> below(String prefix, Map<String, String> settings) {
    Map<String, String> own = new TreeMap<>();
    settings.forEach((key, value) -> {
      if (key.startsWith(prefix)) {
        own.put(key.substring(prefix.length()), value);
      }
    });
    return own;
  }
}
