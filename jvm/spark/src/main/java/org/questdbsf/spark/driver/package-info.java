/**
 * The driver's side of a write: the input and output of the state in {@code
 * org.questdbsf.spark.state}, the public API, and the classes that Python calls by name.
 *
 * <p>Reading order: {@link org.questdbsf.spark.monitor.QueryRegistry} with its {@code DriverLoop}
 * (the way to the state); {@code WriteRun}, {@code BatchJob}, {@code OutageGate} and {@code
 * DuplicateCheck} (the events of a write); {@code StreamWatch} with {@code SlotLookout} and {@code
 * LastRows} (the events of a stream); {@link org.questdbsf.spark.driver.SfDelivery} with its {@code
 * VisibilityWait}; {@link org.questdbsf.spark.driver.SfHandlers} (users' handlers); {@code
 * SinkException} (errors as Spark's callers see them). Python calls {@code QueryRegistry}, {@code
 * SfTables}, {@code VisibilityWait} and {@code SfHandlers} by name.
 *
 * <p>The packages below do not know the registry: {@code check} (checks at the start), {@code
 * watch} (servers, tables and jobs), {@code commit} (staged commits) and {@code command}.
 *
 * <p>Threads: the loop has one, and so has each handler, each watched server, each staged write,
 * and each stream with {@code sf_dir} on a cluster.
 *
 * <p>Must not depend on: lanes. This package sees only their reports, even in local mode.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.driver;
