/**
 * The INSERT of a staged append to a table without deduplication keys, and what has become of it if
 * its answer is lost. Read {@link org.questdbsf.staged.insert.StagedInsert} first. It copies {@code
 * StagedRows}, and looks for them by the queries of {@code RowMatches}.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.insert;
