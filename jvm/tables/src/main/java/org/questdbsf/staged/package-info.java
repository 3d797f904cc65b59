/**
 * Staged writes, whose rows reach their table only when all of them are in a staging table. Read
 * {@link org.questdbsf.staged.StagedWrite} first. {@code Staging} finds the rows that count. In the
 * write's {@code RangeLock}, {@code RangeCommit} upserts or inserts them, or {@code TableOverwrite}
 * swaps them for the whole table. {@code RowCopy} and {@code Removal} confirm their statements by
 * the effect. {@code Leftovers} deals with what a dead write has left.
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code staged.server}, {@code
 * qwp}, {@code error}, {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.staged;
