/**
 * What {@link org.questdbsf.spark.QuestDbExtensions} adds to a session. {@code SessionRules} lists
 * the rules, which are in the {@code catalyst} package of each feature. {@code PlanRule} gives each
 * write its {@code WritePlan}.
 *
 * <p>The rules of {@code internals} apply.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.extension;
