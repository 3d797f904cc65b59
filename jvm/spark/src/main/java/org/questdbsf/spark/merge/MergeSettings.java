package org.questdbsf.spark.merge;

import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.config.Use;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * The settings of the write of a MERGE or an UPDATE. It takes an option of the catalog only if that
 * is declared for {@link Use#MERGE}. Immutable.
 */
final class MergeSettings {
  private static final Map<String, SfOption> NULL_RULES =
      Map.of(
          "BOOLEAN", SfOption.NULLS_BOOLEAN,
          "BYTE", SfOption.NULLS_BYTE,
          "SHORT", SfOption.NULLS_SHORT);

  private final SfOptions ofCatalog;
  private final TableDescription table;

  /** Takes the options that an append to the table would have. */
  MergeSettings(SfOptions ofCatalog, TableDescription table) {
    this.ofCatalog = ofCatalog;
    this.table = table;
  }

  /** Whether the write would reject a null in this column. */
  boolean rejectsNull(String column) {
    SfOption rule = NULL_RULES.get(table.columns().get(column));
    return column.equals(time()) || (rule != null && ofCatalog.is(rule, "error"));
  }

  /** The settings in the form that a write takes, for rows as a read shows them. */
  SfOptions options(StructType rows) {
    SfOptions options = ofCatalog.only(Use.MERGE);
    if (ofCatalog.isSet(SfOption.COLUMN_TYPES) && !localColumns(rows).isEmpty()) {
      options = options.with(SfOption.COLUMN_TYPES, localColumns(rows));
    }
    return options
        .forExistingTable()
        .with(SfOption.ATOMIC, "on")
        .with(SfOption.TIMESTAMP, time())
        .with(SfOption.NEW_COLUMNS, "error")
        .with(SfOption.NULLS_CHAR, "zero") // a read shows that CHAR as null
        .owning(Set.of()); // the user has set none for this write, so none is warned of
  }

  private String time() {
    return table.designated().orElseThrow();
  }

  /** Confirms the columns that the catalog's {@code column_types} may read without a zone. */
  private String localColumns(StructType rows) {
    return Stream.of(rows.fields())
        .filter(field -> field.dataType().typeName().matches("date|timestamp_ntz.*"))
        .map(StructField::name)
        .map(name -> "\"%s\" %s".formatted(name, table.columns().get(name)))
        .collect(Collectors.joining(","));
  }
}
