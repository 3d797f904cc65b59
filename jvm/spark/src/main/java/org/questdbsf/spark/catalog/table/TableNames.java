package org.questdbsf.spark.catalog.table;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.questdbsf.qwp.Names;

/**
 * Converts between Spark's identifiers and QuestDB's table names. A schema is a prefix: {@code
 * silver.trades} in Spark is the table {@code "silver.trades"}. Only {@code public} adds none, and
 * {@code default}, as Spark calls its own first schema, is another name for it.
 *
 * <p>If the catalog is Spark's default, Spark asks it for {@code parquet.`sales`} before it reads
 * those files. A relative path looks like any table's name, so a file format is never a schema.
 */
public final class TableNames {
  /** The schema that adds no prefix, which a name may leave out. */
  public static final String PUBLIC = "public";

  private static final String DEFAULT = "default";

  private static final Set<String> FILE_FORMATS =
      Set.of(
          "avro",
          "binaryfile",
          "csv",
          "delta",
          "image",
          "json",
          "libsvm",
          "orc",
          "parquet",
          "text",
          "xml");

  private TableNames() {}

  /** What the names of a schema's tables begin with; empty if no table can be in it. */
  public static Optional<String> prefix(String[] schema) {
    if (schema.length == 0
        || isDefault(schema)
        || (schema.length == 1 && PUBLIC.equalsIgnoreCase(schema[0]))) {
      return Optional.of("");
    }
    return schema.length > 1 || schema[0].isEmpty() || FILE_FORMATS.contains(Names.fold(schema[0]))
        ? Optional.empty()
        : Optional.of(schema[0] + ".");
  }

  private static boolean isDefault(String[] schema) {
    return schema.length == 1 && DEFAULT.equalsIgnoreCase(schema[0]);
  }

  /** The table that an identifier would name if {@code default} were a prefix like any other. */
  public static Optional<String> namesake(Identifier table) {
    return isDefault(table.namespace())
        ? Optional.of(DEFAULT + "." + table.name())
        : Optional.empty();
  }

  /** The schema that lists a table; empty for {@code public}. */
  public static Optional<String> schemaOf(String table) {
    return Stream.of(inSpark(table).get(0).namespace()).findFirst();
  }

  /** The table's name in QuestDB; empty if the identifier cannot name one. */
  public static Optional<String> inQuestDb(Identifier table) {
    boolean isPath = table.name().contains("/"); // after a format that is not listed
    return prefix(table.namespace())
        .filter(prefix -> prefix.isEmpty() || !isPath)
        .map(prefix -> prefix + table.name());
  }

  /** The table's identifier in a schema; empty if it is not in that schema. */
  public static Optional<Identifier> inSchema(String[] schema, String table) {
    return prefix(schema)
        .filter(prefix -> !prefix.isEmpty() || schemaOf(table).isEmpty())
        .filter(prefix -> Names.fold(table).startsWith(Names.fold(prefix)))
        .map(prefix -> Identifier.of(schema, table.substring(prefix.length())));
  }

  /** All identifiers of a table, in its own letter case. The most usual one is first. */
  public static List<Identifier> inSpark(String table) {
    List<Identifier> all = new ArrayList<>();
    for (int dot = table.indexOf('.'); dot >= 0; dot = table.indexOf('.', dot + 1)) {
      all.add(Identifier.of(new String[] {table.substring(0, dot)}, table.substring(dot + 1)));
    }
    all.removeIf(name -> !inQuestDb(name).equals(Optional.of(table)));
    all.add(Identifier.of(new String[0], table));
    all.add(Identifier.of(new String[] {PUBLIC}, table));
    all.add(Identifier.of(new String[] {DEFAULT}, table));
    return all;
  }

  /** A table's full name as a user would write it, whatever the current schema is. */
  public static String shown(String catalog, String table) {
    return parts(catalog, inSpark(table).get(0))
        .map(part -> part.matches("[A-Za-z]\\w*") ? part : TableProperties.quoted(part))
        .collect(Collectors.joining("."));
  }

  /** An identifier's full name for Spark's parser. */
  public static String quoted(String catalog, Identifier table) {
    return parts(catalog, table).map(TableProperties::quoted).collect(Collectors.joining("."));
  }

  private static Stream<String> parts(String catalog, Identifier table) {
    return Stream.of(Stream.of(catalog), Stream.of(table.namespace()), Stream.of(table.name()))
        .flatMap(parts -> parts);
  }
}
