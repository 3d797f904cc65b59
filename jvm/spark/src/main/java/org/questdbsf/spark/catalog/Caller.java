package org.questdbsf.spark.catalog;

/**
 * Detects from the stack which part of Spark is calling the catalog, because a few callers need a
 * special answer. If Spark renames one of them, it gets the usual answer. An error message or the
 * use of the cache may then be worse, but results stay correct.
 */
public final class Caller {
  private static final String SPARK = "org.apache.spark.sql.";

  /** How many stack frames to search. Spark calls directly, or through Scala's collections. */
  private static final int DEPTH = 32;

  private Caller() {}

  /** Whether Spark is trying a name that it found no table for as {@code format.path}. */
  public static boolean triesNameAsFile() {
    return is(".ResolveSQLOnFile", "");
  }

  /** Whether Spark is completing the name of a table. */
  public static boolean qualifiesName() {
    return is("$CatalogAndIdentifier", "") || is(".RelationResolution", "");
  }

  /** Whether the caller is {@code spark.catalog.listColumns}. */
  public static boolean listsColumns() {
    return is(".Catalog", "listColumns");
  }

  private static boolean is(String inClassName, String inMethodName) {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .limit(DEPTH)
                    .anyMatch(
                        frame ->
                            frame.getClassName().startsWith(SPARK)
                                && frame.getClassName().contains(inClassName)
                                && frame.getMethodName().contains(inMethodName)));
  }
}
