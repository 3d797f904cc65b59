package org.questdbsf.deliver.core;

import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Server;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.WarnOnce;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.ErrorReceiver;
import org.questdbsf.status.PublishTimestamps;
import org.questdbsf.status.SenderCounters;

/**
 * What a {@link DeliveryMachine} works with. It reads the ring and moves its watermark, and it
 * reports to the counters, the progress and the error consumer. None of these makes it wait.
 *
 * @param name the name of the slot or lane
 * @param plan the replay plan for the frames that were in the ring when it was opened
 * @param transaction gives the newest transaction of the ring, or null
 * @param order the order of its frames among those of other slots, or null
 * @param keepsLetters whether dropped rows are written as dead letters
 * @param frameLimit the size that a converted message may have if the server tells no cap
 * @param neverFitted whether a size is above every cap that was ever known
 * @param errorsAreLogged whether {@code errors} logs them, because the user has no handler
 * @param server what the process knows of the hosts
 * @param sharesPermits whether the sender is one of several with a budget of connections
 * @param random the source of all jitter
 */
public record MachineParts(
    String name,
    SegmentRing ring,
    SymbolEpochs symbols,
    ReplayPlan plan,
    Supplier<Transaction> transaction,
    SlotOrder order,
    SenderConfig config,
    ConfigPreset defaults,
    boolean keepsLetters,
    SenderCounters counters,
    DeliveryProgress progress,
    PublishTimestamps times,
    IntSupplier frameLimit,
    IntPredicate neverFitted,
    ErrorReceiver errors,
    boolean errorsAreLogged,
    WarnOnce warnOnce,
    Server server,
    boolean sharesPermits,
    SplittableRandom random) {}
