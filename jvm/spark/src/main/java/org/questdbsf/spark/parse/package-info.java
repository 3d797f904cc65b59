/**
 * The sink's parser of JSON as a step on a DataFrame.
 *
 * <p>In reading order: {@link org.questdbsf.spark.parse.SfJson} builds the call, as Python's {@code
 * parse_messages} does; {@link org.questdbsf.spark.json.frame.ParserCatalog} offers Spark the
 * {@code ParseFunction}; {@code ParsedRows} makes the rows of a message, asks {@code TrialEncoder}
 * whether the sink would take each, and leaves the types and times to {@code ParsedValues}.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list).
 */
@org.questdbsf.Internal
package org.questdbsf.spark.parse;
