package org.questdbsf.spark;

import java.util.Map;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.Stable;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.driver.SparkRules;

/** The write-only data source behind {@code format("questdb-sf")}. */
@Stable
public class QuestDbSfProvider implements TableProvider, DataSourceRegister {

  /** The name for {@code format(..)}. */
  public static final String SHORT_NAME = "questdb-sf";

  /**
   * Also refuses catalog tables. Spark 3.5 asks the provider only for its name before it creates
   * one, and then can neither read nor write it.
   */
  @Override
  public String shortName() {
    SparkRules.refuseCatalog();
    return SHORT_NAME;
  }

  /** Always throws: Spark infers a schema only for reads. */
  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    throw SinkException.of(SparkRules.read());
  }

  /** Returns true, so that {@link #getTable} gets the writer's schema and checks it at start. */
  @Override
  public boolean supportsExternalMetadata() {
    return true;
  }

  /**
   * Called for writes, and for reads with a user-supplied schema.
   *
   * @throws SfException SPARK_UNSUPPORTED for a read; other codes for invalid options or schema
   */
  @Override
  public Table getTable(
      StructType schema, Transform[] partitioning, Map<String, String> properties) {
    return SinkException.raised(
        () -> {
          SparkRules.refuseRead();
          return new SfTable(schema, properties);
        });
  }
}
