/**
 * The connector's errors in Spark's format, with an error condition. The codes are in {@code
 * org.questdbsf.error}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.error;
