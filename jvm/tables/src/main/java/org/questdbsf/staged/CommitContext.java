package org.questdbsf.staged;

import java.util.function.Consumer;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.Views;

/**
 * What all ways of committing a staged write share. Such a write collects its rows in a temporary
 * staging table, and its commit moves them to the user's table, the target. All parts refer to the
 * same target.
 *
 * @param names the names of the write's temporary tables
 * @param lock keeps other staged writes from the time ranges that this one changes
 * @param lostUpdateCheck guards what the job has read from the target itself
 * @param views the target's materialized views
 * @param cleanupPolicy which temporary tables the cleanup must keep after a failure
 * @param notes takes warnings for the user
 */
record CommitContext(
    StagingSql db,
    TargetTable target,
    StagingTables names,
    RangeLock lock,
    LostUpdateCheck lostUpdateCheck,
    Views views,
    CleanupPolicy cleanupPolicy,
    Consumer<String> notes) {}
