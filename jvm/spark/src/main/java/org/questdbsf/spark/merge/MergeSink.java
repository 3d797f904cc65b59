package org.questdbsf.spark.merge;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.config.Use;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.SfTable;
import org.questdbsf.spark.write.SfWrite;

/**
 * Takes the rows of a MERGE or an UPDATE, which have the table's columns as a read shows them.
 *
 * @param ofCatalog the options that an append to the table would have
 */
record MergeSink(
    WriteTarget target, SparkSession session, SfOptions ofCatalog, ReadTable read, StagedRun run)
    implements WriteTarget {

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    StructType rows = named(info.schema());
    SfTable sink = SinkException.raised(() -> new SfTable(session, rows, options(), Features.ALL));
    return new WriteBuilder() {
      @Override
      public Write build() {
        return new SfWrite(sink, info.queryId(), rows, plan, /* replaced= */ null).into(run);
      }
    };
  }

  /** The metadata tells the unit of a time that is shown as a number. */
  private StructType named(StructType rows) {
    StructField[] fields = schema().fields().clone();
    for (int i = 0; i < fields.length; i++) {
      fields[i] =
          new StructField(
              fields[i].name(), rows.fields()[i].dataType(), true, fields[i].metadata());
    }
    return new StructType(fields);
  }

  private SfOptions options() {
    SfOptions options = ofCatalog.only(Use.MERGE);
    if (ofCatalog.isSet(SfOption.COLUMN_TYPES) && !localColumns().isEmpty()) {
      options = options.with(SfOption.COLUMN_TYPES, localColumns());
    }
    return options
        .forExistingTable()
        .with(SfOption.ATOMIC, "on")
        .with(SfOption.TIMESTAMP, read.described().designated().orElseThrow())
        .with(SfOption.NEW_COLUMNS, "error")
        .with(SfOption.NULLS_CHAR, "zero") // a read shows that CHAR as null
        .owning(Set.of()); // the user has set none for this write, so none is warned of
  }

  /** Confirms the columns that the catalog's {@code column_types} may read without a zone. */
  private String localColumns() {
    return Stream.of(schema().fields())
        .filter(field -> field.dataType().typeName().matches("date|timestamp_ntz.*"))
        .map(StructField::name)
        .map(name -> "\"%s\" %s".formatted(name, read.described().columns().get(name)))
        .collect(Collectors.joining(","));
  }

  @Override
  public String name() {
    return target.name();
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return read.schemaWithIds();
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(TableCapability.BATCH_WRITE, TableCapability.ACCEPT_ANY_SCHEMA);
  }

  /** The rows are materialized, so all reads have ended. */
  @Override
  public boolean isReadBy(WritePlan plan) {
    return false;
  }

  @Override
  public RuntimeException unsupported(String message) {
    return target.unsupported(message);
  }

  /** A record's own text would show the options. */
  @Override
  public String toString() {
    return target.toString();
  }
}
