/**
 * What Spark's interfaces do not tell a catalog about the statement that calls it, such as its
 * {@code Constraints}, or whether it is a {@code ToTable}. {@code CurrentSchema} keeps a stream's
 * catalog and schema.
 *
 * <p>The rules of {@code internals} apply.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.catalog.catalyst;
