package org.questdbsf.spark.losses;

import java.util.List;
import javax.annotation.Nullable;

/**
 * Where a micro-batch began in its sources.
 *
 * @param time when the batch was triggered, as in Spark's progress
 * @param offsets for each source, as Spark's JSON; {@code null} stands for the source's beginning
 */
public record BatchStart(long batch, @Nullable String time, List<String> offsets) {}
