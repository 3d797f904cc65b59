/**
 * The internals through which Spark shows something: a tab in its UI, and the status of a stream.
 * The rules of the package above apply.
 *
 * <p>Must not depend on: what the tab shows.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.internals.ui;
