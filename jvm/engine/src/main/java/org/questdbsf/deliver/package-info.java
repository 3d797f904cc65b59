/**
 * Sends frames from the ring to the server. {@link org.questdbsf.deliver.Delivery} combines a ring
 * with its send loop. It is assembled by {@link org.questdbsf.deliver.DeliveryParts}. A producer
 * sees the delivery and its {@link org.questdbsf.deliver.Outbox}; the loop and its state are
 * package-private.
 *
 * <p>Then read in this order: {@code SendLoop} (states and events, with {@code SendLoopContext} and
 * {@code StopSignal}), {@code Connector} (gets the next connection, an {@code AdmittedConnection}:
 * {@code ConnectionTurn}, {@code ReconnectPacer}, {@link org.questdbsf.deliver.OutageClock}, {@code
 * BatchLimitTracker}, {@code NoProgressLog}), {@code FrameTransmitter} (sends on it until there is
 * a {@code Disconnect}; reads the {@code Mailbox}; {@code FrameConverter}, {@code FrameSizeLimit},
 * {@code KeepaliveMonitor}), {@code AckTracker} with {@code UndecidedOks}. When frames are refused:
 * {@code RefusalHandler}, {@code StopAndWait}.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). Must not depend on:
 * rows, {@code Sender}, an adopter of orphans.
 */
@org.questdbsf.Internal
package org.questdbsf.deliver;
