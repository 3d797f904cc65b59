/**
 * Simulates delivery on one thread and a clock of its own (docs/internals/simulation.md).
 *
 * <p>{@code Schedules} draws a {@code History} from a seed. A {@code Simulation} plays it: each
 * {@code SimWriter} drives the product's state machine, ring, table check and table cache against a
 * {@code ModelServer}, and the {@code Oracle} judges what the server has stored. {@code Shrinker}
 * shortens a history that fails, and {@code RealReplay} compares the model with a real QuestDB.
 *
 * <p>{@code HeldCommits} uses the same parts for exactly-once commits, with faults of its own.
 */
package org.questdbsf.sim;
