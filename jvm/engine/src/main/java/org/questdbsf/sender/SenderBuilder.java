package org.questdbsf.sender;

import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.Stable;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.SenderConfig.DrainOrphans;
import org.questdbsf.config.SenderConfig.InitialConnect;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.deliver.DeliveryParts;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.orphan.Adoption;
import org.questdbsf.orphan.DrainerPool;
import org.questdbsf.orphan.DrainerPoolBuilder;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.status.DrainerListener;
import org.questdbsf.status.SenderErrorHandler;

/**
 * Builds a {@link Sender}. Everything except the settings has a default. The default admission
 * check is a {@link TableCheck}, which verifies that the tables store the rows unchanged.
 */
@Stable
public final class SenderBuilder extends DeliveryParts<SenderBuilder> {
  private static final PerContext<AtomicLong> RUNS = PerContext.of(AtomicLong::new);

  private DrainerListener drainerListener;

  SenderBuilder(SenderConfig config) {
    super(config);
  }

  @Override
  protected SenderBuilder self() {
    return this;
  }

  // Declared here because the base class is internal.
  @Override
  public SenderBuilder errorHandler(SenderErrorHandler errorHandler) {
    return super.errorHandler(errorHandler);
  }

  /** Sets the listener for the slots that {@code drain_orphans} adopts; default: none. */
  public SenderBuilder drainerListener(DrainerListener listener) {
    this.drainerListener = listener;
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
    if (check != null) {
      // Begin a new run, so that dedup keys that only an earlier sender saw are not restored.
      check.begin(RUNS.in(context).incrementAndGet());
    }
    Delivery delivery = open(check == null ? admission : check);
    try {
      PlainTables tables =
          check == null
              ? null
              : new PlainTables(check, delivery, validator(check, delivery), config);
      Sender sender = new Sender(config, context, delivery, tables);
      delivery.start();
      Adoption adoption = adoption();
      sender.adopt(adoption);
      if (config.initialConnect() != InitialConnect.ASYNC) {
        delivery.awaitConnected();
      }
      if (adoption != null) {
        adoption.awaitFirstScan(); // or a short program's counters would show no orphans
      }
      return sender;
    } catch (Throwable e) {
      delivery.discard();
      throw e;
    }
  }

  /** Returns null if the user has asked for all unfit rows to be dropped instead of refused. */
  private RowValidator validator(TableCheck check, Delivery delivery) {
    boolean drops =
        config
            .errorPolicy(ConnectKey.ON_SCHEMA_ERROR)
            .or(() -> config.errorPolicy(ConnectKey.ON_SERVER_ERROR))
            .filter(Policy.DROP::equals)
            .isPresent();
    boolean handled = errorHandler != null && delivery.dropsUnfitRows();
    return drops ? null : new RowValidator(check.known(), !handled);
  }

  /** The drainers of a plain sender, or null. A caller that supplies slots runs its own. */
  private Adoption adoption() {
    boolean wanted =
        slot == null
            && config.sfDir().isPresent()
            && config.drainOrphans() != DrainOrphans.OFF
            && config.maxBackgroundDrainers() > 0;
    if (!wanted) {
      return null;
    }
    var handler = errorHandler; // this builder may change later
    DrainerPoolBuilder pool =
        DrainerPool.builder(config, target())
            .context(context)
            .keeper(keeper())
            .deadLetters(deadLetters)
            .errorHandlers(slotName -> handler);
    return new Adoption(pool, drainerListener);
  }
}
