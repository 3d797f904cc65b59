/**
 * Runs a user's own SQL statement, without Spark.
 *
 * <p>{@link org.questdbsf.statement.StatementRun} sends it once, and {@code LoggedChange} waits
 * until it is applied. {@code SuspendedTable} explains a suspension, and {@code PartitionChange}
 * finds skipped and removed partitions. {@code StatementText} checks the text, {@code
 * StatementErrors} words the failures, and {@link org.questdbsf.statement.StatementResult} has the
 * values. {@code SqlCommand} is the program behind {@code questdb-sf sql}, and {@code Definition}
 * prepares SHOW CREATE for it.
 *
 * <p>{@code StatementSources} first waits for what the statement reads, {@code StatementHazards}
 * looks for forms that cost rows, and {@code StatementViews} lets the materialized views follow,
 * unless the {@link org.questdbsf.statement.ViewGuard} has rejected the statement. {@code
 * ViewSetup} creates a job's views.
 *
 * <p>Must not depend on: anything that only writes use.
 */
@org.questdbsf.Internal
package org.questdbsf.statement;
