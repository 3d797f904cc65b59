/**
 * Parses the messages in {@code json_column}, with the Jackson that Spark ships.
 *
 * <p>In reading order: {@link org.questdbsf.spark.json.MessageRows} turns a task's rows into rows
 * with the messages' fields; {@link org.questdbsf.spark.json.MessageParser} checks a message as a
 * whole, and gets its parser from {@code MessageFeed}; {@link
 * org.questdbsf.spark.json.NestedReaders} reads objects and arrays, with {@code Keys}, and {@link
 * org.questdbsf.spark.json.ScalarReaders} all other values; {@link
 * org.questdbsf.spark.json.MessageLetters} says what a dead letter keeps. The rules for encodings,
 * numbers and times are in {@code org.questdbsf.convert}, because a replay has no Spark.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list).
 */
@org.questdbsf.Internal
package org.questdbsf.spark.json;
