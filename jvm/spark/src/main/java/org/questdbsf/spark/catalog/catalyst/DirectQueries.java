package org.questdbsf.spark.catalog.catalyst;

import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Hook;

/**
 * Keeps Spark from reading a missing table {@code questdb.t} as the path {@code t} of the format
 * {@code questdb}. If Spark finds that format, it rejects the query without the table's name.
 * Otherwise it reports the missing table. The attempt precedes all rules of an extension, so the
 * format hides for the rest of the analysis in which the catalog has missed the table.
 */
public final class DirectQueries {
  private record Miss(String catalog, QueryPlanningTracker analysis) {}

  private static final PerContext<ThreadLocal<Miss>> LAST = PerContext.of(ThreadLocal::new);

  private DirectQueries() {}

  /** Notes that a catalog lacks a table that was named without a schema. */
  public static void missedIn(String catalog) {
    Hook.DISPLAY
        .attempt(
            () -> QueryPlanningTracker.get().isEmpty() ? null : QueryPlanningTracker.get().get())
        .ifPresent(analysis -> LAST.in(EngineContext.shared()).set(new Miss(catalog, analysis)));
  }

  /** Whether this thread's analysis would take a catalog for the format of this name. */
  public static boolean mistakeCatalog(String format) {
    Miss last = LAST.in(EngineContext.shared()).get();
    return last != null
        && last.catalog.equalsIgnoreCase(format)
        && QueryPlanningTracker.get().contains(last.analysis);
  }
}
