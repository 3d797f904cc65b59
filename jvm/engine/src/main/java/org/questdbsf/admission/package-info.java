/**
 * Checks and creates tables by SQL before rows are sent to them.
 *
 * <p>Read in this order:
 *
 * <ol>
 *   <li>{@link org.questdbsf.admission.TableSpec} has what a write requires, and {@link
 *       org.questdbsf.admission.TableCheck} validates a table against it, with {@code
 *       TableCompatibility}, {@code TableDdl}, {@code DedupKeyRepair} and {@code TypeRecorder}.
 *   <li>{@link org.questdbsf.admission.KnownTables} holds what a sender knows of each table, for
 *       its producer and its send loop.
 *   <li>{@link org.questdbsf.admission.TableWatch} is what the send loop sees. {@code
 *       ConnectionTables} implements it without SQL, and a {@code TableInspection} makes its
 *       lookups.
 *   <li>{@link org.questdbsf.admission.SchemaMatch} compares rows with a table, by the {@link
 *       org.questdbsf.admission.TableRules} that all ways of writing share. {@code DiscardedTimes}
 *       finds the rows that the table would discard, and {@code FaultText} and {@code MissingKeys}
 *       say why a row was rejected. {@link org.questdbsf.admission.TypeChange} advises another type
 *       for a column that is too narrow, or is a {@link org.questdbsf.admission.TextColumn}.
 *   <li>{@link org.questdbsf.admission.ValueRules} keep all writes from inventing or erasing the
 *       {@link org.questdbsf.admission.HeldValues}, whose {@code HeldKeys} are compared as {@code
 *       RowKeys}. {@code UncheckedFrames} applies the rules to the rows of an outage. {@link
 *       org.questdbsf.admission.Erasures} compares the keys of a stream's rows.
 *   <li>{@link org.questdbsf.admission.TableDigests} pass a lookup on to other processes, and
 *       {@link org.questdbsf.admission.Receipts} keep the transactions that were acknowledged.
 * </ol>
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code
 * qwp.encode}, {@code qwp.frame}, {@code convert}, {@code error}, {@code runtime}. Must not depend
 * on: settings, slots, a loop.
 */
@org.questdbsf.Internal
package org.questdbsf.admission;
