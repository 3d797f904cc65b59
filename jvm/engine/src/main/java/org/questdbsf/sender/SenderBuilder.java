package org.questdbsf.sender;

import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.SenderConfig.DrainOrphans;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.deliver.DeliveryParts;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.orphan.DrainerPool;
import org.questdbsf.orphan.DrainerPoolBuilder;
import org.questdbsf.table.TableCheck;

/**
 * Builds a {@link Sender}. Everything except the settings has a default. The default admission
 * check is a {@link TableCheck}, which verifies that the tables store the rows unchanged.
 */
public final class SenderBuilder extends DeliveryParts<SenderBuilder> {

  SenderBuilder(SenderConfig config) {
    super(config);
  }

  @Override
  protected SenderBuilder self() {
    return this;
  }

  /**
   * Opens the ring and starts the send loop. With {@code initial_connect_retry=off} or {@code on}
   * it returns when a server is connected, with {@code async} at once.
   *
   * @throws org.questdbsf.error.SfException when the slot cannot be opened, or no server is
   *     reachable in time
   * @throws InterruptedException when interrupted; nothing is left open
   */
  public Sender build() throws InterruptedException {
    TableCheck check =
        admission == null
            ? new TableCheck(new SqlOverHttp(config.connectSettings(), context))
            : null;
    Delivery delivery = Delivery.open(this, check == null ? admission : check);
    boolean built = false;
    try {
      PlainTables tables = check == null ? null : new PlainTables(check, delivery.targetFile());
      Sender sender = new Sender(delivery, tables, appendDeadlineMillis());
      delivery.start();
      sender.adopt(adopter());
      delivery.awaitFirstConnection();
      built = true;
      return sender;
    } finally {
      if (!built) {
        delivery.discard();
      }
    }
  }

  /** A lane waits for ring space as long as its task runs. A plain sender has a deadline. */
  private long appendDeadlineMillis() {
    return config.preset() == ConfigPreset.SINK ? -1 : config.appendDeadlineMillis();
  }

  /** The adopter of a plain sender, or null. A caller that supplies slots runs its own. */
  private DrainerPool adopter() {
    boolean wanted =
        slot == null
            && config.sfDir().isPresent()
            && config.drainOrphans() != DrainOrphans.OFF
            && config.maxBackgroundDrainers() > 0;
    if (!wanted) {
      return null;
    }
    DrainerPoolBuilder pool =
        DrainerPool.builder(config, target()).context(context).keeper(keeper());
    if (deadLetters != null) {
      pool.deadLetters(deadLetters);
    }
    if (errorHandler != null) {
      pool.errorHandler(errorHandler);
    }
    return pool.start();
  }
}
