package org.questdbsf.spark.merge;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.catalog.table.TableNames;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.options.Cures;

/** Words how a table gets the keys that a MERGE or an UPDATE needs. Statements come last. */
public record KeyAdvice(String catalog, Identifier spelling, TableDescription table) {
  private static final String USE_COPY = "use a copy with timestamp=none. ";

  /** The steps that give this table deduplication keys. */
  public String toGiveKeys() {
    if (table.designated().isEmpty()) {
      return "Deduplication keys need a designated timestamp, so copy the rows to a table that has"
          + " one.";
    }
    if (HiddenTime.isServers(table.designated())) {
      return "Its timestamp is the server's time, which would be part of each key. So "
          + copyByUnknownKeys();
    }
    return "Fill in your own key columns for KEY below. "
        + Cures.enableKeys(table.name(), Sql.identifier(table.designated().get()) + ", KEY");
  }

  /** For a table with keys. The copy gets the newest row of each. */
  public String toKeepLatest() {
    String time = table.designated().orElseThrow();
    List<String> keys = table.dedupKeys().stream().filter(key -> !key.equals(time)).toList();
    boolean areOfUser =
        !keys.isEmpty()
            && !KafkaKeys.areAmong(keys)
            && keys.stream().noneMatch(Names.ROW_ID::equalsIgnoreCase);
    if (!areOfUser) {
      return copyByUnknownKeys();
    }
    String sameKeys =
        keys.stream()
            .map(TableProperties::quoted)
            .map(key -> "sf_newer.%s <=> sf_row.%s".formatted(key, key))
            .collect(Collectors.joining(" AND "));
    String column = TableProperties.quoted(time);
    return ("%sIn Spark SQL, run: %s sf_row WHERE NOT EXISTS (SELECT 1 FROM %s sf_newer WHERE %s"
            + " AND sf_newer.%s > sf_row.%s)")
        .formatted(USE_COPY, copy(String.join(",", keys)), name(""), sameKeys, column, column);
  }

  private String copyByUnknownKeys() {
    return USE_COPY + "Fill in your own key columns for KEY, and run: " + copy("KEY");
  }

  /** QuestDB allows no quote, backslash or comma in a column's name. */
  private String copy(String keys) {
    return "CREATE TABLE %s TBLPROPERTIES (timestamp '%s', dedup_keys '%s') AS SELECT * FROM %s"
        .formatted(name("_keyed"), HiddenTime.noneFor(table), keys, name(""));
  }

  private String name(String suffix) {
    return TableNames.quoted(
        catalog, Identifier.of(spelling.namespace(), spelling.name() + suffix));
  }
}
