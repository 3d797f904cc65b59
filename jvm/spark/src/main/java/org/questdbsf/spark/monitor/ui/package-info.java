/**
 * The tab "QuestDB" in Spark's UI: one more view of what the driver's state knows. It asks no
 * server, and changes nothing.
 *
 * <p>Reading order: {@link org.questdbsf.spark.monitor.ui.QuestDbTab} attaches the tab and samples
 * each write's {@code Timeline}; {@code Shown} gives a write's verdict its colour; {@code TabPage}
 * draws the page from {@code WriteCard}, {@code Commands}, {@code Chart} and {@code TabTables}, and
 * {@code TabJson} gives the same figures. All markup is made through {@code Html}, which escapes
 * every text.
 *
 * <p>Threads: one samples while a write is active. Spark's own serve the pages.
 *
 * <p>Must not depend on: lanes, or Spark's internals other than through {@code internals}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.monitor.ui;
