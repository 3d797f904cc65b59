/**
 * A table as a staged write sees it on its server: its partitions, its log, its views and the
 * checksums of its rows. Nothing here knows of staging tables.
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code error},
 * {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.server;
