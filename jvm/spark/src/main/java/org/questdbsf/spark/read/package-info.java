/**
 * Spark's interfaces for reading.
 *
 * <p>On the driver: {@link org.questdbsf.spark.read.ReadTable}, whose {@code ReadSchema} chooses
 * the type of each {@link org.questdbsf.spark.read.ReadColumn}; {@code ReadScanBuilder}, which
 * pushes what {@link org.questdbsf.spark.read.PredicateSql} and {@code Aggregates}, with {@link
 * org.questdbsf.spark.read.catalyst.DateTrunc}, translate; and {@code ReadScan} with its {@code
 * Projection} and {@code SizeEstimate}. {@code GroupMemory} says which groupings a server can hold.
 * On executors: {@code ReaderFactory}, {@code BatchReader} and the vectors. {@link
 * org.questdbsf.spark.read.OwnReads} tells a write whether it reads its own table.
 *
 * <p>Must not depend on: anything that only writes use.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.read;
