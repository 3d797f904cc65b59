package org.questdbsf.staged;

import java.util.List;

/**
 * What the committed tasks of a staged write have sent.
 *
 * @param tasks Spark's ids of the task attempts that were committed
 * @param mayDrop whether some of the rows may have become dead letters after they were counted
 * @param repeated whether a task or a frame may have been repeated, so that rows may still arrive
 */
public record Committed(
    List<Long> tasks, long rows, long bytes, boolean mayDrop, boolean repeated) {}
