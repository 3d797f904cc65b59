/**
 * The connector's parser of JSON as a step on a DataFrame, for {@code SfJson} and Python's {@code
 * parse_messages}.
 *
 * <p>{@link org.questdbsf.spark.json.frame.ParserCatalog} offers Spark the {@code ParseFunction}.
 * {@code ParsedRows} makes the rows of a message, asks {@code TrialEncoder} whether a write would
 * take each, and leaves the types and timestamps to {@code ParsedValues}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.json.frame;
