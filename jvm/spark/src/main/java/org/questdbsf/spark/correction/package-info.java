/**
 * Adds to a statement's first refusal all its other problems, and the corrected statement.
 *
 * <p>Reading order: {@link org.questdbsf.spark.correction.Correction} (the error's text), {@link
 * org.questdbsf.spark.correction.ReadCorrection}, {@link
 * org.questdbsf.spark.correction.FormatWrite}, {@link
 * org.questdbsf.spark.correction.WriteCompletion} (what a write lacks), {@link
 * org.questdbsf.spark.correction.UnplannedWrite}, {@link
 * org.questdbsf.spark.correction.CatalogRoute}.
 *
 * <p>Must not depend on: the running of a write, or the catalog. A correction changes nothing on a
 * server, and never decides whether a statement is refused.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.correction;
