/**
 * Sends frames from the ring to the server. {@link org.questdbsf.deliver.Delivery} combines a ring
 * with its send loop. It is assembled by {@link org.questdbsf.deliver.DeliveryParts}. A producer
 * sees the delivery and its {@link org.questdbsf.deliver.Outbox}; the loop and its state are
 * package-private.
 *
 * <p>{@code SendLoop} is the thread. It performs the actions of the state machine in {@code
 * deliver.core}, with the help of {@code Mailbox}, {@code StopSignal}, {@code PermitHolder}, {@code
 * Connector} with its {@code ReconnectPacer}, and {@code LookupRunner}.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). Must not depend on:
 * rows, {@code Sender}, an adopter of orphans.
 */
@org.questdbsf.Internal
package org.questdbsf.deliver;
