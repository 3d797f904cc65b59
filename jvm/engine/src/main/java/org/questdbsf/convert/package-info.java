/**
 * Converts values to their columns' types for all writers. A value is stored exactly, or refused.
 *
 * <p>Read in this order: {@link org.questdbsf.convert.ColumnType}; {@link
 * org.questdbsf.convert.ValueKind}, the table of pairs; {@link
 * org.questdbsf.convert.ConversionRules}, what the user allows, as {@code ConversionOptions} reads
 * it into a {@code RulesDraft}; {@link org.questdbsf.convert.ColumnConverter}, which checks each
 * value, with {@code TextValues} and {@code TimeValues}; {@link org.questdbsf.convert.NestedLists}
 * for arrays that come as lists; {@link org.questdbsf.convert.ConvertedFrame}, which does the same
 * to an encoded frame. {@code SpelledNumbers} and {@code TimeText} read numbers and times from
 * text, also for JSON messages. {@link org.questdbsf.convert.TooWide} names a type that would hold
 * a rejected value, and {@code ColumnRole} limits the changes that are advised. {@link
 * org.questdbsf.convert.NotATime} marks a text that is no timestamp. {@link
 * org.questdbsf.convert.OptionTexts} reads the lists in options.
 *
 * <p>No disk, no network, no threads. May depend on: {@code error}, {@code qwp} and its packages.
 */
@org.questdbsf.Internal
package org.questdbsf.convert;
