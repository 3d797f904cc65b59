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
import org.questdbsf.spark.catalog.Redaction;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.optimizer.PushdownRule;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.write.SfTable;

/** The data source behind {@code format("questdb-sf")}. Spark creates one for each use. */
@Stable
public class QuestDbSfProvider implements TableProvider, DataSourceRegister {

  /** The name for {@code format(..)}. */
  public static final String SHORT_NAME = "questdb-sf";

  private static final int CALLERS = 12;

  private ReadTable loaded;

  @Override
  public String shortName() {
    return SHORT_NAME;
  }

  /** Asks a server. Spark calls it only for reads, and then asks for the table. */
  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    PushdownRule.install();
    loaded = SinkException.raised(() -> ReadTable.of(options, SinkException::of));
    return loaded.schema();
  }

  /** Returns true, so that {@link #getTable} gets the writer's schema and checks it at start. */
  @Override
  public boolean supportsExternalMetadata() {
    return true;
  }

  /**
   * Returns the table whose schema was just inferred, a table to read with a user's schema, or else
   * the target of a write.
   *
   * @throws SfException for invalid options or an invalid schema of a write
   */
  @Override
  public Table getTable(
      StructType schema, Transform[] partitioning, Map<String, String> properties) {
    Redaction.ofOptions(properties);
    Table read = loaded;
    loaded = null;
    if (read != null) {
      return read;
    }
    if (!isLoading()) {
      return SinkException.raised(() -> new SfTable(schema, properties));
    }
    PushdownRule.install();
    return SinkException.raised(() -> ReadTable.of(properties, schema, SinkException::of));
  }

  /**
   * Spark passes a read with {@code schema(...)} exactly like the start of a stream, and both must
   * report their errors at once. Only the caller tells them apart, in Spark 3.5 to 4.3 by this
   * name.
   */
  private static boolean isLoading() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .limit(CALLERS)
                    .anyMatch(frame -> frame.getMethodName().equals("loadV2Source")));
  }
}
