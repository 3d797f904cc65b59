package org.questdbsf.spark.read.catalyst;

import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Set;
import java.util.function.Function;
import org.apache.spark.QueryContext;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.options.OptionRules;
import scala.Option;
import scala.collection.immutable.Map;

/**
 * Refuses {@code readStream} with advice. Spark asks a table whether it can be read in
 * micro-batches only for such a read, and its own refusal names no alternative. PySpark raises the
 * same exceptions for these refusals as for Spark's own.
 */
public final class StreamedReads {
  private static final String REFUSAL =
      "%s does not support streamed reading. Read the table as a batch with spark.read. A stream"
          + " can join that batch, or read the table again in foreachBatch.";

  private StreamedReads() {}

  /** The capabilities of a table of {@code format(...)}. */
  public static Set<TableCapability> ofFormat(
      Set<TableCapability> capabilities, Function<SfException, RuntimeException> forSpark) {
    return refusing(
        capabilities,
        TableCapability.MICRO_BATCH_READ,
        () -> {
          throw forSpark.apply(
              OptionRules.unsupported(REFUSAL.formatted("Data source questdb-sf")));
        });
  }

  /** The capabilities of a table of the catalog. */
  public static Set<TableCapability> ofCatalog(Set<TableCapability> capabilities, String table) {
    return refusing(
        capabilities,
        TableCapability.MICRO_BATCH_READ,
        () -> refuseOperation(REFUSAL.formatted("Table " + table), table, "streamed reading"));
  }

  /** Throws what Spark throws for an operation that a table lacks, with another message. */
  public static void refuseOperation(String message, String table, String operation) {
    StreamedReads.<RuntimeException>raise(
        new AnalysisException(
            message,
            Option.empty(),
            Option.empty(),
            Option.empty(),
            Option.apply("UNSUPPORTED_FEATURE.TABLE_OPERATION"),
            new Map.Map2<>("tableName", table, "operation", operation),
            new QueryContext[0]));
  }

  /** Spark's exception is a checked one to Java, and {@link Set#contains} declares none. */
  @SuppressWarnings("unchecked")
  private static <E extends Exception> void raise(Exception error) throws E {
    throw (E) error;
  }

  static Set<TableCapability> refusing(
      Set<TableCapability> capabilities, TableCapability refused, Runnable refuse) {
    return new AbstractSet<>() {
      @Override
      public boolean contains(Object capability) {
        if (capability == refused) {
          refuse.run();
        }
        return capabilities.contains(capability);
      }

      @Override
      public Iterator<TableCapability> iterator() {
        return capabilities.iterator();
      }

      @Override
      public int size() {
        return capabilities.size();
      }
    };
  }
}
