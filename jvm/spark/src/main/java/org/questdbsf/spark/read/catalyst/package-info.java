/**
 * The rules for plans that read from QuestDB. {@code PushdownRule} lets scans take more work, with
 * {@code DateTruncs} and {@code TimeOperands}; no result depends on it. {@code NanosAsTimes}
 * rejects a Long that is used as a timestamp, and {@code HiddenIds} shows the row IDs.
 *
 * <p>The rules of {@code internals} apply.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.read.catalyst;
