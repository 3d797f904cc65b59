/**
 * What reads and staged writes both need to send a filter.
 *
 * <p>{@link org.questdbsf.filter.Hints} keeps a server from the query plans that lose rows. {@link
 * org.questdbsf.filter.ValueLists} writes the SQL for lists that are too long for a statement.
 *
 * <p>Must not depend on: {@code read} or {@code staged}.
 */
@org.questdbsf.Internal
package org.questdbsf.filter;
