package org.questdbsf.spark.read;

import org.apache.spark.sql.connector.read.InputPartition;
import org.questdbsf.read.Select;

/**
 * What one task reads.
 *
 * @param select its columns match those of the {@link ReaderFactory}, in order
 */
public record ReadPartition(Select select) implements InputPartition {}
