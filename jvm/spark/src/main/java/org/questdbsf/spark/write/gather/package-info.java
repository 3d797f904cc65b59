/**
 * Lets a few writers take the rows of many small tasks. {@link
 * org.questdbsf.spark.write.gather.TinyTasks} decides by the {@code TaskShape}, the {@code
 * TaskOrder} and the {@code WriterCount}, and {@code query.GatherRule} adds the shuffle.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.gather;
