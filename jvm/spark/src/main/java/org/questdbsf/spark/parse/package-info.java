/** The public API of the JSON parser for DataFrames. {@code json.frame} does the work. */
@org.questdbsf.Internal
package org.questdbsf.spark.parse;
