/**
 * The work of the commands that write no rows.
 *
 * <p>{@code TablePreparation} is {@code prepare}, {@code SchemaReport} is {@code questdb-sf check
 * --schema}, and {@code HookProbe} with its {@code ProbeSink} is a part of {@code questdb-sf
 * doctor}. Python starts the last two programs by name.
 *
 * <p>Must not depend on: the running of a write.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.command;
