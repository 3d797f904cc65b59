/**
 * The programs that the command {@code questdb-sf} starts. {@code CheckCommand} checks servers and
 * tables. {@code DrainCommand} sends one slot, and is the main class of the standalone jar. {@code
 * SiblingSlots} keeps that slot in order with the others of its writer. {@code RepairCommand}
 * repairs a slot. {@code ReplayCommand} sends dead letters that are rows, and {@code FramesCommand}
 * those that are frames. {@code Launcher} passes arguments on Windows.
 *
 * <p>Nothing in the engine depends on this package.
 */
@org.questdbsf.Internal
package org.questdbsf.command;
