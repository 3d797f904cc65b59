/**
 * Errors as Spark's callers see them: {@link org.questdbsf.spark.error.SinkException}, for reads
 * and writes alike.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.error;
