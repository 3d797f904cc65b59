/**
 * The sink's options: their definitions, values, and rules for combinations.
 *
 * <p>Reading order: {@link org.questdbsf.spark.options.OptionTable} (all options), {@link
 * org.questdbsf.spark.options.SfOption} (the declarations for writes), {@link
 * org.questdbsf.spark.options.SfOptions} (the values of one query), {@link
 * org.questdbsf.spark.options.OptionRules}, {@link org.questdbsf.spark.options.CommitOn}. {@link
 * org.questdbsf.spark.options.Cures} has the advice that messages share, and {@link
 * org.questdbsf.spark.options.ShownConnection} the connect string of an advised command. {@link
 * org.questdbsf.spark.options.OptionDraft} corrects refused options for an error, by the table in
 * {@link org.questdbsf.spark.options.ForeignOptions}; {@code BorrowedOptions} has those that are
 * accepted.
 *
 * <p>Must not depend on: a schema, a server, a running Spark. Validation must give the same result
 * everywhere.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.options;
