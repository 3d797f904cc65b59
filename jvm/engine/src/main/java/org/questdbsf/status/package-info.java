/**
 * The observable state of a sender, readable from any thread: {@link
 * org.questdbsf.status.SenderState}, {@link org.questdbsf.status.SenderCounters}, {@code
 * DeliveryProgress} (state, terminal error, progress to wait for), {@code TerminalFailure} (why a
 * send loop failed), {@code PublishTimestamps} (latency), and errors on their way to the {@link
 * org.questdbsf.status.SenderErrorHandler} ({@code ErrorReceiver}, {@code ErrorInbox}). A {@link
 * org.questdbsf.status.DrainerListener} gets a {@link org.questdbsf.status.DrainerEvent} for each
 * step of an adopted slot.
 *
 * <p>May depend on: {@code error}, {@code runtime}, {@code config}, {@code reject}. Must not depend
 * on: anything that does the work.
 */
@org.questdbsf.Internal
package org.questdbsf.status;
