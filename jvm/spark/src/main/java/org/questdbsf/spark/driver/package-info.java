/**
 * The public API of a running application: {@code SfDelivery} waits for written rows, {@code
 * SfHandlers} adds event handlers, and {@code SfTables} prepares a table. {@code monitor} and
 * {@code command} do the work.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.driver;
