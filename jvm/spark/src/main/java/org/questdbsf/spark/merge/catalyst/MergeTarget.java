package org.questdbsf.spark.merge.catalyst;

import java.util.function.Supplier;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.staged.request.RowMerge;

/** A table that can run a {@link RowChange}. */
public interface MergeTarget extends WriteTarget {
  /** Rejects a statement that cannot work, or returns what runs it. Reads and changes no row. */
  Supplier<RowMerge> prepare(RowChange change);

  /** Whether the catalog lets an append add columns, as with {@code mergeSchema}. */
  boolean addsColumns();

  /** The table's full name for Spark's parser. */
  String nameInSql();
}
