/**
 * Checks and creates tables by SQL before rows are sent to them.
 *
 * <p>Read in this order: {@link org.questdbsf.admission.AdmissionCheck} (called by the send loop)
 * and {@link org.questdbsf.admission.AdmissionDenied}, {@link org.questdbsf.admission.TableSpec}
 * (the requirements), {@link org.questdbsf.admission.TableCheck} with {@code TableCompatibility}
 * and {@link org.questdbsf.admission.SchemaMatch} (compares the schema of the rows with the table)
 * and the {@link org.questdbsf.admission.TableRules} and {@link
 * org.questdbsf.admission.ColumnRules} that all ways of writing share; {@link
 * org.questdbsf.admission.KnownTables} (a sender's tables while they are in use), each a {@code
 * KnownTable} with its {@link org.questdbsf.admission.RetentionFloor} and {@code InvisibleRows};
 * {@code TableDdl}; {@code TypeRecorder} and {@link org.questdbsf.admission.RecordedCast} for
 * columns with a recorded Spark type; then {@link org.questdbsf.admission.TableWatch} with {@code
 * ConnectionTables}, {@code WatchedTable}, {@code VisibilityWatch} and {@code DedupKeyRepair} for
 * tables that are dropped while rows are in flight, and {@link
 * org.questdbsf.admission.SuspendedTables}. {@link org.questdbsf.admission.TableDigests} pass a
 * lookup on to other processes, and {@link org.questdbsf.admission.Receipts} keep the transactions
 * that were acknowledged.
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code
 * qwp.encode}, {@code qwp.frame}, {@code convert}, {@code error}, {@code runtime}. Must not depend
 * on: settings, slots, a loop.
 */
@org.questdbsf.Internal
package org.questdbsf.admission;
