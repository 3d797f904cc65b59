/**
 * JMH benchmarks of the engine. Absolute numbers depend on the machine, so each benchmark also
 * measures the job's minimum possible cost (its floor), and {@code make bench ARGS=--jmh} prints
 * the ratios.
 *
 * <p>Start with {@link org.questdbsf.bench.AppendBench}, which appends to a {@link
 * org.questdbsf.bench.BusyRing}, and {@link org.questdbsf.bench.EncodeBench}. {@code LookupBench}
 * counts the table queries of many lanes. {@link org.questdbsf.bench.FloorSink} is the floor of the
 * Spark sink, and {@link org.questdbsf.bench.PeerSink} its rival. This package is not part of the
 * product.
 */
@org.questdbsf.Internal
package org.questdbsf.bench;
