/**
 * Staged writes, whose rows reach their table, the target, only when all rows are in a staging
 * table. Overwrites, atomic appends, creations and DELETE run here. "Times" are always values of
 * the designated timestamp.
 *
 * <p>This package has the phases of a write. Read {@link org.questdbsf.staged.StagedWrite} first. A
 * {@code Preparation} begins the write, and its {@code WriteScope} lasts until the cleanup. The
 * work is in the packages below, each of which may use only those before it:
 *
 * <ol>
 *   <li>{@code server}: what other writers do to the table.
 *   <li>{@code refresh}: how its materialized views follow a write.
 *   <li>{@code request}: the target, and which of its rows go.
 *   <li>{@code rows}: the new rows in the staging table.
 *   <li>{@code insert}: whether the rows of an append have arrived.
 *   <li>{@code claim}: the record by which a write tells others what it is doing.
 *   <li>{@code ending}: what has become of the target, and what follows from that.
 *   <li>{@code recovery}: the work that dead writes have left.
 *   <li>{@code commit}: the ways to change the target.
 * </ol>
 *
 * <p>All may also depend on: {@link org.questdbsf.server}, {@code audit}, {@code metadata}, {@code
 * net}, {@code net.sql}, {@code swap}, {@code qwp}, {@code error}, {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.staged;
