package org.questdbsf.deliver.core;

/**
 * The states of a {@link DeliveryMachine}.
 *
 * <pre>
 *   ┌─▶ BACKING_OFF ─▶ AWAITING_PERMIT ─▶ CONNECTING ─▶ ADMITTING
 *   │        ▲                              │    ▲        │   │
 *   │        └──── every host has failed ───┘    └─denied─┘   │ admitted
 *   │                                                         ▼
 *   │   ┌─ connected ───────────────────────────────────────────────┐
 *   │   │  AWAITING_LOOKUP ◀─▶ SENDING ◀─▶ AWAITING_OKS             │
 *   │   │   AWAITING_ORDER ◀──▶ ▲   │                               │
 *   │   │ AWAITING_VERDICT ◀──▶ │   │                               │
 *   │   │             explained │   │ an OK falls short             │
 *   │   │                       │   ▼                               │
 *   │   │                     EXPLAINING ─▶ LEAVING ◀─ a table is   │
 *   │   │                                   replaced, or the permit │
 *   │   │                                   is recalled             │
 *   │   └───┬─────────────────────┬──────────────────────▲──────────┘
 *   │       │ stop                │ lost, refused, left  │ rows do not fit
 *   │       ▼                     ▼                      ▼
 *   │    CLOSING ────────────▶ DECIDING ◀─────────▶ SAVING_LETTERS
 *   │                           │    │
 *   └───────────────────────────┘    └─ after a stop ─▶ STOPPED
 *
 *   any state ── a failure that no retry can cure ──▶ FAILED
 * </pre>
 *
 * <p>A stop leads straight to {@code STOPPED} while no connection is admitted.
 */
public enum State {
  /** Pauses before the next round over the hosts. A new machine begins here, with no pause. */
  BACKING_OFF,
  /** Waits until it has rows and may use one of the server's connections. */
  AWAITING_PERMIT,
  /** Opens a WebSocket to one host. */
  CONNECTING,
  /** Has the tables of the waiting frames checked on the host that has answered. */
  ADMITTING,
  /** Sends frames as they are published and as the socket takes them. */
  SENDING,
  /** The next frame waits for a lookup of its table, or for the obstacle that one has found. */
  AWAITING_LOOKUP,
  /** The next frame waits for the OKs of earlier frames. */
  AWAITING_OKS,
  /** The next frame waits for an earlier batch in another slot; see {@code BatchOrder}. */
  AWAITING_ORDER,
  /** A transaction waits until its producer has said what to send; see {@code Transaction}. */
  AWAITING_VERDICT,
  /** An OK does not account for its rows. Nothing is sent until a lookup has shown why. */
  EXPLAINING,
  /** Sends nothing more, and collects the remaining OKs before it gives the connection up. */
  LEAVING,
  /** Refused rows are being written as dead letters. They are dropped only after that. */
  SAVING_LETTERS,
  /** Has sent a close frame, and reads the last replies. */
  CLOSING,
  /** The connection has ended. A last lookup decides its OKs, so that no frame is sent twice. */
  DECIDING,
  /** Was stopped. Frames that are not acknowledged stay in the ring. */
  STOPPED,
  /** Has met a failure that no retry can cure. Its frames stay in the ring. */
  FAILED;

  /** Whether the machine takes no further events. */
  public boolean isFinal() {
    return this == STOPPED || this == FAILED;
  }

  /** Whether an admitted connection is open, and its replies are read. */
  public boolean isConnected() {
    return compareTo(SENDING) >= 0 && compareTo(LEAVING) <= 0;
  }
}
