package org.questdbsf.spark.read;

import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.MetadataColumn;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StringType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;

/**
 * The deduplication key {@code sf_row_id} as a metadata column, which a read returns only if it is
 * selected by name. A row that is derived from a stored one thus does not inherit the ID by which
 * it would replace its source.
 */
record IdColumn(StructField field) implements MetadataColumn {
  /** Empty unless the table has that key, with a type that the connector can fill. */
  static Optional<IdColumn> of(TableDescription table, StructType columns) {
    return Stream.of(columns.fields())
        .filter(field -> field.name().equalsIgnoreCase(Names.ROW_ID))
        .filter(field -> table.dedupKeys().contains(field.name()))
        .filter(field -> field.dataType() instanceof StringType)
        .findAny()
        .map(IdColumn::new);
  }

  StructType hiddenIn(StructType columns) {
    return new StructType(
        Stream.of(columns.fields())
            .filter(other -> !other.name().equals(name()))
            .toArray(StructField[]::new));
  }

  @Override
  public String name() {
    return field.name();
  }

  @Override
  public DataType dataType() {
    return field.dataType();
  }

  @Override
  public String comment() {
    return "The row's ID, which is a deduplication key of the table";
  }
}
