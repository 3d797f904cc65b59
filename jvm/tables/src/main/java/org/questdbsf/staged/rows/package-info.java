/**
 * The new rows of a staged write. Read {@link org.questdbsf.staged.rows.Staging} first.
 *
 * <ul>
 *   <li>Tasks mark rows by {@code Numbering} and {@code FreshIds}.
 *   <li>{@code Staging} compares the staging table with what was {@code Committed}, by its {@code
 *       StagedAttempts}, and finds the {@code NewRows}, which must pass the {@code RowChecks}.
 *   <li>{@code KeyCover} compares deduplication keys in {@code Slices}. {@code EqualKeys} rejects
 *       different rows with equal keys, or else {@code KeyWinners} decides which of them stays.
 *       {@code SurvivorOrder} keeps the order of equal timestamps. {@code ReplacedRows} finds the
 *       stored rows that an upsert would replace, and {@code MatchedRows} notices their changes.
 *   <li>{@code RowCopy} inserts the rows into another table. A {@code FinishedTable} says what a
 *       table must have to take the target's name.
 * </ul>
 */
@org.questdbsf.Internal
package org.questdbsf.staged.rows;
