/**
 * Server requests for {@code questdb-sf check} and {@code questdb-sf dlq replay} that send no
 * frames. {@link org.questdbsf.check.ServerCheck} checks servers and tables and fills a {@link
 * org.questdbsf.check.CheckReport}; {@link org.questdbsf.check.CheckCommand} and {@link
 * org.questdbsf.check.SqlCommand} are the programs that the Python package starts.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). Must not depend on:
 * slots, a loop.
 */
@org.questdbsf.Internal
package org.questdbsf.check;
