/**
 * Reads tables, views and queries, without Spark.
 *
 * <p>Planning: {@link org.questdbsf.read.ServerChoice} and {@link org.questdbsf.read.ReadSource}.
 * {@link org.questdbsf.read.SourceLookup} describes a source, {@link
 * org.questdbsf.read.SourceTables} finds the tables behind it, and {@link
 * org.questdbsf.read.SourceCheck} checks a view or a query. Then come {@link
 * org.questdbsf.read.TableLayout} with {@code TableFeatures}, {@link org.questdbsf.read.RowCensus},
 * and {@link org.questdbsf.read.ReadPlan}, which makes a {@link org.questdbsf.read.Select} for each
 * range. Running one: {@link org.questdbsf.read.SelectCursor} with {@code ReadServers}, {@code
 * RunningQuery} and {@code ReadPosition}. Its {@code Resumption} continues an interrupted query,
 * its {@code SwapWatch} follows the table's name with {@code TableVersion} and {@code ReadFloors},
 * and its {@code QuerySizing} bounds memory with {@code BatchSize}. {@code ScanRuns} gives the
 * cursors of each action one {@code TableChoice}. {@link org.questdbsf.read.SwapRetry} repeats a
 * step of planning or a query that an overwrite has made fail.
 *
 * <p>A read returns current and complete rows, or fails: {@link org.questdbsf.read.SourceWait}
 * waits for views, and a {@code ReadGuard} keeps each query out of a rewrite of its {@link
 * org.questdbsf.read.Watched} rows, by the claims in a {@code NameLookup}.
 *
 * <p>Pushdown: for a {@link org.questdbsf.read.ServerColumn}, {@link org.questdbsf.read.Conditions}
 * writes the {@code Translation} of a filter, and {@code AggregateSql} a function. {@link
 * org.questdbsf.read.ExactConditions} and {@code ExactFloats} add the forms for removing rows.
 *
 * <p>Must not depend on: anything that only writes use. Of staged writes, it knows the claims.
 */
@org.questdbsf.Internal
package org.questdbsf.read;
