package org.questdbsf.spark.catalog;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.TableNames;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.staged.request.ReadMark;

/**
 * The schemas of a catalog. QuestDB stores nothing about them, so a schema exists if a table has
 * its prefix, or if this application has created it. Thread-safe.
 */
public record Schemas(CatalogOptions options) {
  /** Not a field of the catalog, because each session and each stream has its own catalog. */
  private static final PerContext<Set<Created>> CREATED =
      PerContext.of(ConcurrentHashMap::newKeySet);

  private record Created(String application, List<Endpoint> servers, String prefix) {}

  /** Asks the server only if its tables decide. */
  public boolean exists(String[] schema) {
    Optional<String> prefix = TableNames.prefix(schema);
    return prefix.isPresent()
        && (prefix.get().isEmpty()
            || CREATED.in(EngineContext.shared()).contains(key(prefix.get()))
            || !tablesIn(schema).isEmpty());
  }

  /** The tables and views of a schema. {@code public} has those that are in no other. */
  public List<Identifier> tablesIn(String[] schema) {
    return tables().flatMap(table -> TableNames.inSchema(schema, table).stream()).toList();
  }

  /** The names of all schemas, each in one spelling. */
  public List<String> all() {
    Set<String> names = new TreeSet<>(Comparator.comparing(Names::fold));
    names.add(TableNames.PUBLIC);
    tables().flatMap(table -> TableNames.schemaOf(table).stream()).forEach(names::add);
    for (Created one : CREATED.in(EngineContext.shared())) {
      if (!one.prefix.isEmpty() && one.equals(key(one.prefix))) {
        names.add(one.prefix.substring(0, one.prefix.length() - 1));
      }
    }
    return List.copyOf(names);
  }

  private Stream<String> tables() {
    return options.server().list().stream()
        .filter(table -> !table.equalsIgnoreCase(RecordedTypes.TABLE))
        .filter(table -> !ReadMark.isName(table) && !Names.isOfAppends(table));
  }

  /**
   * Forgets an empty schema, and returns whether it existed. Never drops a table: QuestDB has no
   * undo, and other clients may use the same prefix.
   */
  public boolean drop(String catalog, String[] schema) {
    String prefix = TableNames.prefix(schema).orElseThrow(() -> impossible(schema));
    if (prefix.isEmpty()) {
      throw OptionRules.unsupported("Cannot drop the schema public, which always exists.");
    }
    if (!tablesIn(schema).isEmpty()) {
      throw OptionRules.unsupported(
          ("Cannot drop schema '%s', even with CASCADE, because it is not empty. SHOW TABLES IN"
                  + " %s lists its tables.")
              .formatted(
                  Escaping.excerpt(schema[0]),
                  TableNames.quoted(catalog, Identifier.of(new String[0], schema[0]))));
    }
    return CREATED.in(EngineContext.shared()).remove(key(prefix));
  }

  /** Lets a schema exist without tables, until the application ends. */
  public void create(String[] schema) {
    String prefix = TableNames.prefix(schema).orElseThrow(() -> impossible(schema));
    CREATED.in(EngineContext.shared()).add(key(prefix));
  }

  /** The error for a schema in which no table can be. */
  public static SfException impossible(String[] schema) {
    return OptionRules.unsupported(
        ("Cannot use '%s' as a schema. A schema has one level, and is not named like a catalog or a"
                + " file format. Choose another name.")
            .formatted(Escaping.excerpt(String.join(".", schema))));
  }

  private Created key(String prefix) {
    return new Created(
        SparkSession.active().sparkContext().applicationId(),
        options.connection().endpoints(),
        Names.fold(prefix));
  }
}
