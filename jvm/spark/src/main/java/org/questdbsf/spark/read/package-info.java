/**
 * Spark's interfaces for reading.
 *
 * <p>On the driver: {@link org.questdbsf.spark.read.ReadTable} with its {@link
 * org.questdbsf.spark.read.ReadColumn}s; {@code ReadScanBuilder}, which pushes what {@link
 * org.questdbsf.spark.read.PredicateSql} and {@code Aggregates} translate; and {@code ReadScan}. On
 * executors: {@link org.questdbsf.spark.read.ReaderFactory}, {@code BatchReader} and the vectors.
 *
 * <p>Must not depend on: anything that only writes use.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.read;
