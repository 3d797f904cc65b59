package org.questdbsf.config;

/** A switch that no connect-string key controls. Each {@link ConfigPreset} turns it on or off. */
public enum Behavior {
  /** A wait for ring space ends after {@code sf_append_deadline_millis}. Off: it has no limit. */
  APPEND_DEADLINE,

  /** Frames that do not fit their table become dead letters, if a sink exists. Off: they halt. */
  DROP_BAD_ROWS,
  /**
   * A large row that could halt its slot waits until a server tells its cap, so that the caller can
   * catch the refusal. Off: the slot takes the row.
   */
  LARGE_ROWS_AWAIT_CAP,

  /** The first refused credential halts. Off: only three rounds of refusals by all hosts do. */
  HALT_ON_FIRST_AUTH_FAILURE,

  /** The first connect halts if every host is a PostgreSQL or ILP port. Off: it is retried. */
  HALT_ON_WRONG_PORT,

  /** Six WebSocket close codes halt at once. Off: they count against the head frame. */
  HALT_ON_PROTOCOL_CLOSE,

  /**
   * Repeated refusals for an unclear reason make a frame poison. Off: only if its table accepts
   * other frames meanwhile.
   */
  POISON_ON_UNCLEAR_REFUSALS,

  /**
   * An orphan is marked {@code .failed} if the outage budget runs out, credentials are refused or
   * durable acks are unavailable. Off: drainers have no outage budget and try again.
   */
  GIVE_UP_ON_ORPHANS,

  /** Slots without {@code .target}, as other clients write them, are adopted. Off: stranded. */
  ADOPT_WITHOUT_TARGET,

  /** The slot named {@code sender_id} is kept for the sender and never adopted. */
  RESERVE_OWN_SLOT
}
