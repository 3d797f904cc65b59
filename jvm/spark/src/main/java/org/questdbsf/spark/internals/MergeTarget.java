package org.questdbsf.spark.internals;

/** A table that can run a MERGE and an UPDATE. */
public interface MergeTarget extends WriteTarget {
  /** Rejects a statement that cannot work, or returns what runs it. Reads and changes no row. */
  Runnable prepare(RowChange change);

  /** Whether the catalog lets an append add columns, as with {@code mergeSchema}. */
  boolean addsColumns();

  /** The table's full name for Spark's parser. */
  String nameInSql();
}
