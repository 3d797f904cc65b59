/**
 * What a staged write sees of other writers. Nothing here knows the steps of a write.
 *
 * <p>{@code RowSample} and {@link org.questdbsf.staged.server.LogWindow} tell what has happened to
 * rows while other writers, such as a live feed, go on. {@code LogWindow} reads the {@code
 * WindowEvidence}, and {@code WindowVerdict} judges it without any SQL. A {@code WalMark} shows
 * what kind of transactions a table has had. {@code ParquetFormat} converts partitions back.
 *
 * <p>May depend on: {@link org.questdbsf.server}, and what that may depend on.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.server;
