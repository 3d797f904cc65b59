package org.questdbsf.spark.catalog;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.catalog.catalyst.ToTable;
import org.questdbsf.spark.catalog.table.ExistingTables;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.overwrite.Replacement;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.write.start.SparkRules;

/**
 * The sink of a {@code toTable} whose table is missing. Spark asks the catalog to create that table
 * without the stream's options. A table with a wrong definition could not be replaced safely,
 * because another writer may use it at any moment. So the creation waits until the stream starts,
 * which is still before {@code toTable} returns. From then on, this sink stands for the {@link
 * CatalogTable} that a restart would load.
 */
public final class NewStreamTable implements ToTable.Sink, ReportsSinkMetrics {
  private final SparkSession session = SparkSession.active();
  private final SparkCache cached;
  private final StructType rows;
  private final StreamCreation creation;
  private final Supplier<Optional<CatalogTable>> lookup;
  private volatile CatalogTable table; // null until the stream starts
  private volatile RuntimeException refusal;

  public NewStreamTable(
      SparkCache cached,
      StructType rows,
      StreamCreation creation,
      Supplier<Optional<CatalogTable>> lookup) {
    this.cached = cached;
    this.rows = rows;
    this.creation = creation;
    this.lookup = lookup;
  }

  @Override
  public void started(LogicalWriteInfo info, WritePlan plan, boolean completeMode) {
    try {
      open(info, plan, completeMode);
    } catch (RuntimeException e) {
      refusal = e;
    }
  }

  private void open(LogicalWriteInfo info, WritePlan plan, boolean completeMode) {
    String name = creation.name();
    SparkSession ofStream = SparkSession.active();
    SparkSession.setActiveSession(session); // a CatalogTable needs the user's session
    try {
      table = lookup.get().orElse(null);
      if (table == null) {
        Replacement.run(name, () -> create(info, plan, completeMode));
        cached.uncache(session, name, null);
        table = lookup.get().orElseThrow(() -> SinkException.of(ExistingTables.dropped(name)));
      }
    } finally {
      SparkSession.setActiveSession(ofStream);
    }
  }

  private void create(LogicalWriteInfo info, WritePlan plan, boolean completeMode)
      throws InterruptedException {
    try {
      creation.run(info, plan.stream(), completeMode);
    } catch (SfException e) {
      Map<String, String> given = creation.catalog().withoutOwnAddr(info.options());
      given.putAll(creation.properties());
      throw new CatalogCorrection(
              e, cached.catalog(), creation.name(), given, OptionDraft.Use.STREAM)
          .checkedBy(corrected -> creation.check(rows, corrected, plan.stream(), completeMode))
          .ofStream();
    }
  }

  /** Spark asks right after the start, so a refusal also ends a stream that has no input. */
  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    throwIfRefused();
    return table == null ? rows : table.schema();
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    throwIfRefused();
    if (table == null) { // Spark has not told the options at the start
      if (!info.queryId().equals(Streams.current())) { // built by toTable itself
        throw SinkException.of(SparkRules.continuous());
      }
      open(info, plan, false);
    }
    return table.newWriteBuilder(info, plan);
  }

  private void throwIfRefused() {
    if (refusal != null) {
      throw refusal;
    }
  }

  @Override
  public String name() {
    return cached.catalog() + "." + creation.name();
  }

  @Override
  public Set<TableCapability> capabilities() {
    return CatalogTable.CAPABILITIES;
  }

  @Override
  public SparkSession session() {
    return session;
  }

  @Override
  public boolean isReadBy(WritePlan plan) {
    return table != null && table.isReadBy(plan);
  }

  @Override
  public String destination() {
    return SfOptions.target(creation.name());
  }

  @Override
  public RuntimeException unsupported(String message) {
    return SinkException.of(OptionRules.unsupported(message));
  }

  @Override
  public Map<String, String> metrics() {
    return table == null ? Map.of() : table.metrics();
  }

  /** The table that an object stands for, or else the object. */
  static Object unwrap(Object sink) {
    Object inner = PlannedTable.unwrap(sink);
    return inner instanceof NewStreamTable first && first.table != null ? first.table : inner;
  }

  /** After a micro-batch, Spark drops the cached plans whose table equals this one. */
  @Override
  public boolean equals(Object other) {
    return this == other || (table != null && table.equals(other));
  }

  @Override
  public int hashCode() {
    return table == null ? 0 : table.hashCode();
  }

  @Override
  public String toString() {
    return table == null ? "questdb-sf[" + destination() + "]" : table.toString();
  }
}
