/**
 * Thin adapters to Spark's private API. They know nothing of QuestDB's tables.
 *
 * <p>Each use that another Spark may lack is a {@link org.questdbsf.spark.internals.Hook}. If it
 * fails, its {@code Answer} is unknown, and the caller takes the safe path. {@code HookWarnings}
 * tells the user. {@code Scala} bridges Scala 2.12 and 2.13, {@code Trees} and {@code Plans} read
 * and build plans, and {@code Sessions} and {@code Streams} reach a session. An {@code IdleJob}
 * lets Spark cancel work on the driver, and a {@code CancellableWait} starts one for a step that
 * turns out to be slow.
 *
 * <p>Code that works on Spark's plans is in {@code query}, in {@code extension}, and in a feature's
 * package {@code catalyst}. Only those packages and this one may reflect, or name Spark's private
 * types or Scala's. They name only types that Scala 2.12 and 2.13 share.
 *
 * <p>Must not depend on: any feature.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.internals;
