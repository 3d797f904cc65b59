/**
 * What the catalog does on the driver: its options, the statements that create and alter tables,
 * and how the columns of an INSERT meet those of a table. {@code TableDefinition} completes a
 * CREATE with a {@code TimeChoice}, and {@code CachedTables} keeps Spark's cache true. {@code
 * Redaction} makes Spark hide secrets. {@link org.questdbsf.spark.QuestDbCatalog} joins it to
 * Spark, to reading and to the sink.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.catalog;
