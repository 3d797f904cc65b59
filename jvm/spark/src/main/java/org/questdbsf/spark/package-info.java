/**
 * The Spark sink {@code questdb-sf}: the classes that implement Spark's interfaces, and six
 * packages behind them. Only this package and those see Spark, and they see it through Java
 * interfaces: no class of Scala's library is referred to, so one jar serves Scala 2.12 and 2.13 (a
 * test checks every class file).
 *
 * <p>Reading order. On the driver: {@link org.questdbsf.spark.QuestDbSfProvider} (and {@link
 * org.questdbsf.spark.QuestDbProvider}, its other name), {@link org.questdbsf.spark.SfTable}
 * (options and schema), {@code SfWriteBuilder}, {@code SfWrite}, {@code SfStreamingWrite} and
 * {@code SfBatchWrite}. On the executors: {@code SfWriterFactory}, {@code SfDataWriter} (one task)
 * and {@code LingeringWriter} (publishes its rows by age). Back to the driver: {@code
 * SfCommitMessage}; between commits {@link org.questdbsf.spark.SfPlugin}, if enabled.
 *
 * <p>The packages, each depending only on those before it:
 *
 * <ul>
 *   <li>{@code options}: user settings.
 *   <li>{@code plan}: options and schema become a plan that is sent to the executors.
 *   <li>{@code encode}: Spark's rows become columns of a frame. Executors.
 *   <li>{@code report}: the executors' reports to the driver. Depends on no other package.
 *   <li>{@code lane}: senders, lent to one task at a time. Executors.
 *   <li>{@code driver}: checks at start, counters and events of queries. Depends on neither {@code
 *       lane} nor {@code encode}.
 * </ul>
 *
 * <p>{@link org.questdbsf.spark.QuestDbCatalog} and its tables join the sink to two more packages:
 * {@code read} (scans) and {@code catalog} (DDL, and the columns of an INSERT).
 *
 * <p>Only classes that implement a Spark interface belong here; the logic is in the six. None of
 * them depends on this package. {@code abort} never throws.
 *
 * <p>The deprecated types are the old names of those in {@code driver} and {@code report}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark;
