package org.questdbsf.spark.report;

import java.io.Serializable;
import java.util.Map;

/**
 * An executor's answer when the driver asks it to look at {@code sf_dir}.
 *
 * @param createdMillis when each slot was created, by its directory. A slot that is missing here,
 *     or newer than the run, does not have the rows of an earlier run. Null if {@code sf_dir} could
 *     not be read
 */
public record SlotLook(TaskReport report, Map<String, Long> createdMillis)
    implements Serializable {}
