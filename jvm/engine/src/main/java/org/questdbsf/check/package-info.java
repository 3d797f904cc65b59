/**
 * Server requests that send no frames. {@link org.questdbsf.check.ServerProbe} finds out whether a
 * sender could connect, and why not. For {@code questdb-sf check}, {@link
 * org.questdbsf.check.ServerCheck} also checks tables, has {@code ReadCheck} try each {@code
 * ServerFunction}, and fills a {@link org.questdbsf.check.CheckReport}; {@link
 * org.questdbsf.command.CheckCommand} is the program that the Python package starts.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). Must not depend on:
 * slots, a loop.
 */
@org.questdbsf.Internal
package org.questdbsf.check;
