package org.questdbsf.spark.write.plan;

import java.io.Serializable;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableNotes;
import org.questdbsf.qwp.Names;

/**
 * What a write must know beside its options to create a table.
 *
 * @param catalogs the folded names of the session's QuestDB catalogs
 * @param notes what must be recorded before the table's first row
 */
public record NewTables(Set<String> catalogs, TableNotes notes) implements Serializable {
  public static final NewTables PLAIN = new NewTables(Set.of(), TableNotes.NONE);

  private static final String CATALOG = "spark.sql.catalog.";
  private static final Set<String> DEFAULT_SCHEMAS = Set.of("public", "default");

  /** Finds the QuestDB catalogs among a session's settings. */
  public static Set<String> catalogsIn(Map<String, String> settings) {
    return settings.entrySet().stream()
        .filter(setting ->
            setting.getKey().startsWith(CATALOG)
                && setting.getValue().strip().endsWith(".QuestDbCatalog"))
        .map(setting -> Names.fold(setting.getKey().substring(CATALOG.length())))
        .collect(Collectors.toSet());
  }

  /**
   * NAME_INVALID if the catalog would take this name for another table. The format takes names
   * literally, so it would create a second one.
   */
  public Optional<SfException> objectionTo(String table) {
    String meant = withoutPrefix(withoutPrefix(table, catalogs), DEFAULT_SCHEMAS);
    if (meant.equals(table)) {
      return Optional.empty();
    }
    return Optional.of(
        new SfException(
            ErrorCode.NAME_INVALID,
            "table '%1$s' does not exist. In Spark SQL that name means the table '%2$s', but format(\"questdb-sf\") takes names literally, and would create a second table. Write to '%2$s' instead. To use the literal name, create that table in QuestDB first."
                .formatted(Escaping.value(table), Escaping.value(meant))));
  }

  private static String withoutPrefix(String name, Set<String> prefixes) {
    int dot = name.indexOf('.');
    return dot > 0 && prefixes.contains(Names.fold(name.substring(0, dot)))
        ? name.substring(dot + 1)
        : name;
  }

  /** The requirements on a table, given those of the options. */
  TableSpec spec(
      String table, OnMissingTable onMissing, Function<OnMissingTable, TableSpec> ofOptions) {
    TableSpec spec =
        ofOptions.apply(objectionTo(table).isPresent() ? OnMissingTable.FAIL : onMissing);
    if (spec.sparkTypes() != null) {
      return notes.equals(TableNotes.NONE)
          ? spec
          : spec.recording(notes.addedTo(spec.sparkTypes()));
    }
    // With record_types=off, a lane records nothing.
    return notes.partitioning().isEmpty() ? spec : ofOptions.apply(OnMissingTable.FAIL);
  }
}
