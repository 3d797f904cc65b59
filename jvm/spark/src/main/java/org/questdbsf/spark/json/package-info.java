/**
 * Turns the messages in {@code json_column} into Spark's rows, with the parser of {@code
 * org.questdbsf.message}. The rules for JSON text and its values are in that parser, which also
 * runs without Spark. {@code json.write} gives the rows to a write's task, and {@code json.frame}
 * to a DataFrame. {@code write.plan.MessageColumn} plans their columns.
 *
 * <p>In reading order: {@link org.questdbsf.spark.json.MessageRows} gives a task the rows of each
 * message, with values from {@code SparkValues}; {@link org.questdbsf.spark.json.MessageLetters}
 * says what a dead letter keeps; {@link org.questdbsf.spark.json.FieldWatch} warns on the driver of
 * fields that do not match; {@code RepeatedKeys} rejects rows that would replace each other; {@link
 * org.questdbsf.spark.json.NewKeys} warns of keys that a feed begins to send.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list).
 */
@org.questdbsf.Internal
package org.questdbsf.spark.json;
