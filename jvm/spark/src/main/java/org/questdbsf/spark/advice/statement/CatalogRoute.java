package org.questdbsf.spark.advice.statement;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.spark.internals.SessionSettings;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.ReadOptions;

/**
 * The catalog through which a corrected statement reaches its server.
 *
 * @param setup the calls that add the catalog; none if the session has it
 */
record CatalogRoute(String catalog, List<String> setup) {
  private static final String PREFIX = "spark.sql.catalog.";
  private static final String CLASS = "org.questdbsf.spark.QuestDbCatalog";

  /** Prefers a catalog of the session that has the draft's address and login. */
  static CatalogRoute to(OptionDraft draft, Correction correction) {
    Map<String, String> settings = SessionSettings.all(SparkSession.active());
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      String key = setting.getKey();
      boolean isOurs = key.startsWith(PREFIX) && setting.getValue().equals(CLASS);
      if (isOurs && connectsAlike(draft, settings, key + ".")) {
        return new CatalogRoute(key.substring(PREFIX.length()), List.of());
      }
    }
    // A catalog that is in use ignores new settings, so the new one needs a name of its own.
    String name = "questdb";
    for (int n = 2; settings.containsKey(PREFIX + name); n++) {
      name = "questdb" + n;
    }
    List<String> setup = new ArrayList<>();
    setup.add("spark.conf.set(\"%s%s\", \"%s\")".formatted(PREFIX, name, CLASS));
    setup.addAll(correction.settings(name, ReadOptions::isOfConnection));
    return new CatalogRoute(name, setup);
  }

  private static boolean connectsAlike(
      OptionDraft draft, Map<String, String> settings, String prefix) {
    boolean namesServer = draft.has("addr") || draft.has("connect_string");
    return namesServer
        && draft.options().entrySet().stream()
            .filter(option -> ReadOptions.isOfConnection(option.getKey()))
            .allMatch(option -> option.getValue().equals(settings.get(prefix + option.getKey())));
  }

  /** A table's name in Spark's SQL. */
  String nameOf(String table) {
    return (catalog.matches("\\w+") ? catalog : quoted(catalog)) + "." + quoted(table);
  }

  private static String quoted(String name) {
    return "`" + name.replace("`", "``") + "`";
  }
}
