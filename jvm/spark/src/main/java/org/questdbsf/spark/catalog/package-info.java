/**
 * What {@link org.questdbsf.spark.QuestDbCatalog} does on the driver.
 *
 * <p>A {@code CatalogTable} is an existing table that Spark reads or writes, and a {@code
 * PendingTable} is one that a statement creates or replaces. A {@code NewStreamTable} is the
 * missing table of a {@code toTable}, which a {@code StreamCreation} creates. {@code ColumnChanges}
 * runs ALTER TABLE. {@code Namesakes} rejects an ambiguous name, and {@code Schemas} knows which
 * schemas exist. {@code SparkCache} keeps Spark's cache up to date. {@code CatalogCorrection} adds
 * the corrected statement to an error, and {@code SqlSettings} shows how SQL sets an advised
 * option.
 *
 * <p>MERGE and UPDATE are in {@code merge}, and DELETE is in {@code overwrite}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.catalog;
