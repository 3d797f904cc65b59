/**
 * Converts between a table in Spark's catalog and in QuestDB.
 *
 * <p>{@code CatalogOptions} has the options of a catalog, and {@code TableNames} and {@code
 * TableProperties} convert its names and properties. {@code TableDefinition} completes a CREATE,
 * and {@code Insertion} matches the columns of an INSERT with those of the table.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.catalog.table;
