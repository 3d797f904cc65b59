/**
 * A table as a staged write sees it on its server: its partitions, its log, its views and the
 * checksums of its rows. {@link org.questdbsf.staged.server.StagingSql} runs the statements, and
 * its {@code LogFloors} keep them from tables that a crash has put back. Nothing here knows of
 * staging tables.
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code error},
 * {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.server;
