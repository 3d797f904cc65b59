/**
 * The names that users give to Spark: the format ({@link org.questdbsf.spark.QuestDbSfProvider},
 * and {@link org.questdbsf.spark.QuestDbProvider} for its short name), the catalog ({@link
 * org.questdbsf.spark.QuestDbCatalog}) and the plugin ({@link org.questdbsf.spark.SfPlugin}). They
 * lead to the packages {@code write}, {@code read} and {@code catalog}. The deprecated types are
 * the old names of those in {@code driver} and {@code report}.
 *
 * <p>Only this package and those below it see Spark, and they see it through Java interfaces. No
 * class refers to Scala's library, so one jar serves Scala 2.12 and 2.13.
 */
@org.questdbsf.Internal
package org.questdbsf.spark;
