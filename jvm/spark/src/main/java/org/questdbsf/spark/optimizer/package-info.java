/**
 * A rule for Spark's optimizer, for what its interfaces do not show a scan: {@link
 * org.questdbsf.spark.optimizer.PushdownRule}, with {@code DateTruncs} for times and {@code Trees}
 * for Spark's plans. It uses internals that exist in Spark 3.5 to 4.3. No result depends on it.
 *
 * <p>Must not depend on: anything that only writes use.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.optimizer;
