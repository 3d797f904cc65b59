package org.questdbsf.spark;

import java.util.Map;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.spark.advice.statement.ReadCorrection;
import org.questdbsf.spark.catalog.CatalogCorrection;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Redaction;
import org.questdbsf.spark.options.JavaRelease;
import org.questdbsf.spark.read.ReadTable;

/** The data source behind {@code format("questdb-sf")}. Spark creates one for each use. */
public class QuestDbSfProvider implements TableProvider, DataSourceRegister {

  /** The name for {@code format(..)}. */
  public static final String SHORT_NAME = "questdb-sf";

  private ReadTable loaded;

  @Override
  public String shortName() {
    return SHORT_NAME;
  }

  /** Asks a server. Spark calls it only for reads, and then asks for the table. */
  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    JavaRelease.require();
    loaded = ReadCorrection.loading(options, null, () -> ReadTable.of(options, SinkException::of));
    return loaded.schema();
  }

  /** Returns true, so that {@link #getTable} gets the writer's schema and checks it at start. */
  @Override
  public boolean supportsExternalMetadata() {
    return true;
  }

  /** Returns the table whose schema was just inferred, or else one with the given schema. */
  @Override
  public Table getTable(
      StructType schema, Transform[] partitioning, Map<String, String> properties) {
    JavaRelease.require();
    Redaction.ofOptions(properties);
    if (properties.containsKey(TableCatalog.PROP_PROVIDER)) {
      throw SinkException.of(CatalogCorrection.ofSparksCatalog(schema, partitioning));
    }
    Table read = loaded;
    loaded = null;
    return read != null ? read : new FormatTable(schema, partitioning, properties);
  }
}
