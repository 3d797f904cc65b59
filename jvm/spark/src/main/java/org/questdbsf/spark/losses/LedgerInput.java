package org.questdbsf.spark.losses;

import java.util.List;
import org.questdbsf.admission.Receipts.Receipt;

/**
 * The events that Spark's driver passes to a stream's {@linkplain org.questdbsf.spark ledger}. No
 * method waits.
 */
public interface LedgerInput {
  /** Records where a batch began. */
  void began(BatchStart start);

  /** Records a transaction that QuestDB had acknowledged by this time of the driver's clock. */
  void acknowledged(Receipt receipt, long atMillis);

  /**
   * Records that all rows before this batch are acknowledged, and which slots the stream uses. Pass
   * the transactions of those rows to {@link #acknowledged} first.
   */
  void deliveredBefore(long batch, List<SlotUse> inUse);

  /** Compares the slots of earlier runs with an executor's list of {@code sf_dir}. */
  void looked(SeenSlots seen);

  /** Asks for a check that the server still has its transactions, after a lost connection. */
  void reconnected();

  /**
   * Reports that an executor has seen a table whose transactions QuestDB has stopped applying. The
   * driver then polls the table itself, because the executor stops when its sender closes.
   */
  void sawSuspendedTable();
}
