/**
 * Adds to a statement's first refusal all its other problems, and the corrected statement.
 *
 * <p>Reading order: {@link org.questdbsf.spark.advice.statement.Correction} (the error's text),
 * {@link org.questdbsf.spark.advice.statement.ReadCorrection}, {@link
 * org.questdbsf.spark.advice.statement.FormatWrite}, {@link
 * org.questdbsf.spark.advice.statement.WriteCompletion} (what a write lacks), {@link
 * org.questdbsf.spark.advice.statement.UnplannedWrite}, {@link
 * org.questdbsf.spark.advice.statement.CatalogRoute}.
 *
 * <p>Must not depend on: the running of a write, or the catalog. A correction changes nothing on a
 * server, and never decides whether a statement is refused.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.advice.statement;
