package org.questdbsf.spark.catalog;

import java.util.Optional;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.Table;
import org.questdbsf.spark.catalog.catalyst.ToTable;

/**
 * Recognizes a first {@code toTable} by its three calls on one thread. It asks outside any
 * statement whether the table exists, runs a CREATE TABLE that has no SQL text, and loads the table
 * outside any statement. A program can make the first two calls through {@code spark.catalog},
 * whose {@code createTable} then loads the table for a query. That load creates the table as it was
 * stated.
 */
public final class ToTableCalls {
  private record Deferred(Identifier name, Table sink, Runnable createAsStated) {}

  @SuppressWarnings("ThreadLocalUsage") // each catalog has its own calls
  private final ThreadLocal<Identifier> missing = new ThreadLocal<>();

  @SuppressWarnings("ThreadLocalUsage")
  private final ThreadLocal<Deferred> deferred = new ThreadLocal<>();

  /** Takes note of an answer of {@code tableExists}. */
  public void answered(Identifier table, boolean exists) {
    missing.remove();
    if (!exists && ToTable.isOutsideStatement()) {
      missing.set(table);
    }
  }

  /** Whether this thread runs the CREATE TABLE that follows the first call. */
  public boolean isCreating(Identifier table) {
    return table.equals(missing.get()) && ToTable.isCreateWithoutSql();
  }

  /** Leaves the creation to this thread's next {@link #load}. */
  public void defer(Identifier table, Table sink, Runnable createAsStated) {
    deferred.set(new Deferred(table, sink, createAsStated));
  }

  /** Returns the sink if this is the last call of a first {@code toTable}. */
  public Optional<Table> load(Identifier table) {
    Deferred creation = deferred.get();
    deferred.remove();
    missing.remove();
    if (creation == null) {
      return Optional.empty();
    }
    if (creation.name().equals(table) && ToTable.isOutsideStatement()) {
      return Optional.of(creation.sink());
    }
    creation.createAsStated().run();
    return Optional.empty();
  }
}
