/**
 * Sends the rows of dead letters again, for {@code questdb-sf dlq replay}.
 *
 * <p>In reading order: {@link org.questdbsf.letters.ReplayCommand} is the program that the Python
 * package starts; {@link org.questdbsf.letters.Letter} is one line of its input; {@link
 * org.questdbsf.letters.RowReplay} sends letters in frames and knows the outcome of each; {@link
 * org.questdbsf.letters.LiveTable} matches their fields with a table's columns and keys; {@link
 * org.questdbsf.letters.JsonValues} gives each value to {@link org.questdbsf.fit.ColumnFit}.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). Nothing in the
 * engine depends on it.
 */
@org.questdbsf.Internal
package org.questdbsf.letters;
