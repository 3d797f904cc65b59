/**
 * Watches the tables of a running write, and warns if their materialized views do not follow. It
 * runs in the background, so {@code monitor} starts it and not the write.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.checks.views;
