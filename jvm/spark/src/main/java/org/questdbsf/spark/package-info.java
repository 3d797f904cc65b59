/**
 * The names that users give to Spark: the format ({@link org.questdbsf.spark.QuestDbSfProvider},
 * and {@link org.questdbsf.spark.QuestDbProvider} for its short name), the catalog ({@link
 * org.questdbsf.spark.QuestDbCatalog}) and the plugin ({@link org.questdbsf.spark.SfPlugin}). They
 * lead to the packages {@code write}, {@code read} and {@code catalog}.
 *
 * <p>Only this package and those below it see Spark. They see it through its public interfaces and
 * its rows, apart from those that {@code internals} names.
 *
 * <p>Terms that the packages below share:
 *
 * <ul>
 *   <li>A <i>run</i> lasts from one start of a stream to its stop, or is one batch write. Later
 *       runs have higher numbers.
 *   <li>A <i>lane</i> is a pooled writer on an executor: a sender with its log of unacknowledged
 *       rows, which one task uses at a time. The log is in memory or in a slot.
 *   <li>A <i>frame</i> is a group of encoded rows that is sent and acknowledged as a unit. Its
 *       sequence number is its <i>FSN</i>. A log holds its rows as frames.
 *   <li>A <i>slot</i> is a directory below {@code sf_dir} that holds one sender's log of
 *       unacknowledged rows. To <i>drain</i> a slot is to send all its rows. Slots are reused, and
 *       each use has a higher number, its <i>incarnation</i>.
 *   <li>An <i>orphan</i> is a slot whose process has ended or whose sender has closed. The driver
 *       counts a slot as <i>orphaned</i> once Spark has removed its executor.
 *   <li>An <i>adopter</i> is an executor's background sender for orphans. It <i>adopts</i> (locks)
 *       and drains them.
 *   <li>A slot is <i>stranded</i> if it has rows that no query will send, such as rows for another
 *       server, checkpoint or {@code sender_id}. Only an operator can send them.
 *   <li>A <i>survey</i> is an executor's report of the slots in which a scan of its disk has found
 *       unsent rows. The driver can run a job to get the surveys.
 *   <li>A <i>receipt</i> names the host, table and transaction of rows that QuestDB has
 *       acknowledged.
 *   <li>The <i>ledger</i> is a record in a stream's checkpoint of where the rows of each
 *       micro-batch went. The sink uses it for data-loss detection.
 *   <li>{@code await_visible} is the user's call that waits until written rows can be queried.
 * </ul>
 *
 * <p>{@link org.questdbsf.spark.report.Verdict} and the packages {@link
 * org.questdbsf.spark.monitor.state state} and {@link org.questdbsf.spark.losses losses} define
 * further terms.
 */
@org.questdbsf.Internal
package org.questdbsf.spark;
