/**
 * What {@link org.questdbsf.spark.QuestDbCatalog} does on the driver. A {@code CatalogTable} is an
 * existing table that Spark reads or writes, and a {@code PendingTable} is one that a statement
 * creates or replaces. A {@code NewStreamTable} is the missing table of a {@code toTable}, which a
 * {@code StreamCreation} creates. {@code TableDefinition} completes a CREATE with a {@code
 * TimeChoice}, which a {@code TimeTrial} may test, and {@code Insertion} matches the columns of an
 * INSERT with those of the table. {@code TableNames} converts between Spark's names and QuestDB's,
 * {@code Namesakes} rejects an ambiguous name, and {@code Schemas} knows which schemas exist.
 * {@code SparkCache} keeps Spark's cache up to date. {@code CatalogCorrection} adds the corrected
 * statement to a refusal. A {@code MergeRun} runs a MERGE or an UPDATE, whose rows go to a {@code
 * MergeSink}. {@code SqlSettings} shows how SQL sets an advised option.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.catalog;
