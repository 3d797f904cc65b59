package org.questdbsf.spark.write;

import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.staged.request.Replaced;

/**
 * What Spark asks of one {@link SfWrite}.
 *
 * @param replaced null for an append
 */
record WriteRequest(
    SfTable table, String queryId, StructType schema, WritePlan plan, @Nullable Replaced replaced) {

  SfOptions options() {
    return table.options();
  }

  WriteFeatures features() {
    return table.features();
  }

  SparkContext context() {
    return table.session().sparkContext();
  }

  boolean overwrites() {
    return replaced != null;
  }

  /** Whether it may need a staging table of its own, as far as the user's options show. */
  boolean isStaged() {
    return overwrites() || options().on(SfOption.ATOMIC);
  }

  /** Whether it needs one, after the checks. */
  boolean isStaged(Checked checked) {
    return overwrites()
        || checked.settings().options().on(SfOption.ATOMIC)
        || checked.omitted().isPresent();
  }
}
