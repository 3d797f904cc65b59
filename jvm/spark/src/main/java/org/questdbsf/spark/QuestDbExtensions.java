package org.questdbsf.spark;

import org.questdbsf.Stable;
import org.questdbsf.spark.extension.Rules;

/**
 * Optional, {@code spark.sql.extensions=org.questdbsf.spark.QuestDbExtensions}. Spark then hands
 * each write its plan, pushes more work to QuestDB, and rejects a query that takes nanoseconds for
 * another unit. Other results are the same without it.
 */
@Stable
public final class QuestDbExtensions extends Rules {}
