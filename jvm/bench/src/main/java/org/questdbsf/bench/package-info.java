/**
 * JMH benchmarks of the engine. Absolute numbers depend on the machine, so each benchmark also
 * measures the job's minimum possible cost (its floor), and {@code make bench} prints the ratios.
 *
 * <p>Start with {@link org.questdbsf.bench.AppendBench}, which appends to a {@link
 * org.questdbsf.bench.BusyRing}, and {@link org.questdbsf.bench.EncodeBench}. {@code LookupBench}
 * counts the table queries of many lanes. This package is not part of the product and needs neither
 * Spark nor QuestDB.
 */
@org.questdbsf.Internal
package org.questdbsf.bench;
