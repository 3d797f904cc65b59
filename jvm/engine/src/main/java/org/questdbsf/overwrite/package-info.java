/**
 * Staged writes, whose rows reach their table only when all of them are in a staging table. Read
 * {@link org.questdbsf.overwrite.StagedWrite} first. {@code Staging} finds the rows that count.
 * {@code TableOverwrite} swaps them for the whole table, and {@code RangeCommit} inserts them under
 * a {@code Claim}. {@code Leftovers} deals with what a dead write has left, and {@code Rollback}
 * with the table that a failed statement has created.
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code error},
 * {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.overwrite;
