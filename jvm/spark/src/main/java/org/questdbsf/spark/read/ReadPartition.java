package org.questdbsf.spark.read;

import org.apache.spark.sql.connector.read.InputPartition;
import org.questdbsf.read.Select;

/**
 * What one task reads.
 *
 * @param select its columns match those of the {@link ReaderFactory}, in order
 * @param ungrouped the rows to read instead if a group is doubtful; null if none can be
 */
public record ReadPartition(Select select, Select ungrouped) implements InputPartition {}
