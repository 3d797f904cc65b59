/**
 * Sends the rows of dead letters again, for {@code questdb-sf dlq replay}.
 *
 * <p>In reading order: {@link org.questdbsf.command.ReplayCommand} is the program that the Python
 * package starts; {@link org.questdbsf.deadletter.Letter} is one line of its input, amended by
 * {@code ReplayOptions} and checked by {@code UnknownNames}; {@link
 * org.questdbsf.deadletter.MessageFields} parses its JSON message, if it has one, into {@code
 * LetterValues}, and keeps the {@code UnsentRows}; {@link org.questdbsf.deadletter.RowReplay} sends
 * letters in frames and knows the outcome of each; {@link org.questdbsf.deadletter.LetterEncoder}
 * matches their fields with a table's columns and keys; {@link org.questdbsf.deadletter.JsonValues}
 * gives each value to {@link org.questdbsf.convert.ColumnConverter}.
 *
 * <p>Rows with a version go through a {@link org.questdbsf.deadletter.ReplayStaging}. For other
 * rows and frames, {@link org.questdbsf.deadletter.Replacements} finds those that would replace a
 * different stored row. It fetches rows from a {@code KeyedTable}, compares them by {@code
 * ComparedColumn}, and exempts the replay's {@link org.questdbsf.deadletter.OwnRows}.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list).
 */
@org.questdbsf.Internal
package org.questdbsf.deadletter;
