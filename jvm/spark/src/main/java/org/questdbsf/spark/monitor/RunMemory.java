package org.questdbsf.spark.monitor;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.write.start.WrittenColumns;

/**
 * What the checks of one run of a stream remember across its writes. Thread-safe.
 *
 * @param claimed the targets for whose row IDs the checkpoint has been checked
 * @param written the tables that are noted in the checkpoint
 */
public record RunMemory(WrittenColumns columns, Set<String> claimed, Set<String> written) {
  RunMemory(Clock clock) {
    this(new WrittenColumns(clock), ConcurrentHashMap.newKeySet(), ConcurrentHashMap.newKeySet());
  }
}
