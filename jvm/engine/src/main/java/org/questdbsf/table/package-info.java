/**
 * Checks and creates tables by SQL before rows are sent to them.
 *
 * <p>Read in this order: {@link org.questdbsf.table.AdmissionCheck} (called by the send loop) and
 * {@link org.questdbsf.table.AdmissionDenied}, {@link org.questdbsf.table.TableSpec} (the
 * requirements), {@link org.questdbsf.table.TableCheck} with {@code TableCompatibility} and {@link
 * org.questdbsf.table.SchemaMatch} (compares the schema of the rows with the table) and the {@link
 * org.questdbsf.table.TableRules} and {@link org.questdbsf.table.ColumnRules} that all ways of
 * writing share; {@link org.questdbsf.table.KnownTables} (a sender's tables while they are in use),
 * each a {@code KnownTable} with its {@link org.questdbsf.table.RetentionFloor} and {@code
 * InvisibleRows}; {@code TableDdl}; {@code TypeRecorder} and {@link
 * org.questdbsf.table.RecordedCast} for columns with a recorded Spark type; then {@link
 * org.questdbsf.table.TableWatch} with {@code SqlTableWatch}, {@code WatchedTable}, {@code
 * VisibilityWatch} and {@code DedupKeyRepair} for tables that are dropped while rows are in flight,
 * and {@link org.questdbsf.table.SuspendedTables}. {@link org.questdbsf.table.TableDigests} pass a
 * lookup on to other processes.
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code
 * qwp.encode}, {@code qwp.frame}, {@code convert}, {@code error}, {@code runtime}. Must not depend
 * on: settings, slots, a loop.
 */
@org.questdbsf.Internal
package org.questdbsf.table;
