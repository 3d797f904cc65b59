/**
 * Decides how a value meets a column, for every way in: it is stored exactly, or refused.
 *
 * <p>Read in this order: {@link org.questdbsf.fit.ColumnType}; {@link org.questdbsf.fit.ValueKind},
 * the table of pairs; {@link org.questdbsf.fit.FitRules}, what the user allows; {@link
 * org.questdbsf.fit.ColumnFit}, which judges each value, with {@code TextValues} and {@code
 * TimeValues}; {@link org.questdbsf.fit.NestedLists} for arrays that come as lists; {@link
 * org.questdbsf.fit.Refit}, which does the same to an encoded frame.
 *
 * <p>No disk, no network, no threads. May depend on: {@code error}, {@code qwp} and its packages.
 */
@org.questdbsf.Internal
package org.questdbsf.fit;
