package org.questdbsf.spark.catalog;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.TableNames;

/**
 * Rejects {@code default.t}, which names the table {@code t}, while QuestDB also has a table {@code
 * "default.t"}. The format and {@code Sender} take names literally, and so can create one.
 * Thread-safe.
 */
public final class Namesakes {
  private final String catalog;
  private final CatalogOptions options;

  /** Spares each later statement a request, and keeps a name's meaning within a session. */
  private final Set<String> absent = ConcurrentHashMap.newKeySet();

  public Namesakes(String catalog, CatalogOptions options) {
    this.catalog = catalog;
    this.options = options;
  }

  /**
   * As {@link TableNames#inQuestDb}.
   *
   * @throws SfException NAME_INVALID if the identifier could mean two tables
   */
  public Optional<String> inQuestDb(Identifier table) {
    String namesake = TableNames.namesake(table).orElse(null);
    if (namesake != null && !absent.contains(Names.fold(namesake))) {
      if (options.server().describe(namesake).isPresent()) {
        throw ambiguous(namesake, table.name());
      }
      absent.add(Names.fold(namesake));
    }
    return TableNames.inQuestDb(table);
  }

  private SfException ambiguous(String namesake, String table) {
    return new SfException(
        ErrorCode.NAME_INVALID,
        ("The name %s is ambiguous: the schema default is another name for public, but QuestDB"
                + " also has a table '%s'. For that table, write %s instead. For the table '%s',"
                + " write %s instead.")
            .formatted(
                namesake,
                namesake,
                TableNames.shown(catalog, namesake),
                table,
                TableNames.shown(catalog, table)));
  }
}
