package org.questdbsf.net;

import java.util.Arrays;
import java.util.List;

/**
 * Chooses the next endpoint to try. A round tries every endpoint once, ordered by {@link State},
 * then by list position. When {@link #pickNext} returns −1, the caller sleeps once and begins a new
 * round.
 *
 * <p>Each reconnect loop has its own tracker, confined to its thread, because a broken connection
 * may be the fault of its frames. Loops share their failures to connect through the {@link Server}.
 */
public final class HostTracker {

  /** The last known state of an endpoint, in order of preference. */
  enum State {
    /** The last connection to it succeeded. */
    HEALTHY,
    /** Not tried since the last round. */
    UNKNOWN,
    /** Will soon be a primary. */
    TRANSIENT_REFUSAL,
    /** Could not be reached, or its connection broke. */
    TRANSPORT_ERROR,
    /** Is a replica, or cannot take our frames for another lasting reason. */
    TOPOLOGY_REFUSAL
  }

  private final List<Endpoint> endpoints;
  private final Server server;
  private final State[] states;
  private final boolean[] tried;
  private int lastSuccess = -1;

  /** A tracker in its first round, all endpoints unknown. */
  public HostTracker(List<Endpoint> endpoints, Server server) {
    this.server = server;
    this.endpoints = List.copyOf(endpoints);
    if (this.endpoints.isEmpty()) {
      throw new IllegalArgumentException("no endpoint");
    }
    this.states = new State[this.endpoints.size()];
    Arrays.fill(states, State.UNKNOWN);
    this.tried = new boolean[states.length];
  }

  /** The endpoint with this index in the list. */
  public Endpoint endpoint(int index) {
    return endpoints.get(index);
  }

  /** The last known state of an endpoint. */
  State state(int index) {
    boolean othersFailed =
        states[index] != State.TOPOLOGY_REFUSAL && server.host(endpoint(index)).isDown();
    return othersFailed ? State.TRANSPORT_ERROR : states[index];
  }

  /** Returns the index of the next endpoint and marks it as tried; −1 if the round is over. */
  public int pickNext() {
    int best = -1;
    for (int i = 0; i < states.length; i++) {
      if (!tried[i] && (best < 0 || state(i).compareTo(state(best)) < 0)) {
        best = i;
      }
    }
    if (best >= 0) {
      tried[best] = true;
    }
    return best;
  }

  /** Records a successful connect. */
  public void recordSuccess(int index) {
    states[index] = State.HEALTHY;
    lastSuccess = index;
  }

  /** Records a connect failure other than a role refusal. */
  public void recordTransportError(int index) {
    demote(index, State.TRANSPORT_ERROR);
  }

  /**
   * Records a role refusal, during the upgrade or later (not writable, or a cap too small for the
   * head frame).
   *
   * @throws IllegalArgumentException when the kind is not a role refusal
   */
  public void recordRoleRefusal(int index, ConnectFailure.Kind kind) {
    switch (kind) {
      case ROLE_TOPOLOGY -> demote(index, State.TOPOLOGY_REFUSAL);
      case ROLE_TRANSIENT -> demote(index, State.TRANSIENT_REFUSAL);
      default -> throw new IllegalArgumentException(kind + " is not a role refusal");
    }
  }

  /** Records that an established connection broke. Call it before the next {@link #pickNext}. */
  public void recordMidStreamFailure(int index) {
    if (states[index] == State.HEALTHY) {
      demote(index, State.TRANSPORT_ERROR);
    }
  }

  /**
   * Begins a round, in which every endpoint may be tried again.
   *
   * @param forgetClassifications true after an exhausted round: all become unknown, except the
   *     endpoint of the last success while it is still healthy
   */
  public void beginRound(boolean forgetClassifications) {
    Arrays.fill(tried, false);
    if (forgetClassifications) {
      for (int i = 0; i < states.length; i++) {
        if (i != lastSuccess) {
          states[i] = State.UNKNOWN;
        }
      }
    }
  }

  private void demote(int index, State state) {
    states[index] = state;
    if (lastSuccess == index) {
      lastSuccess = -1;
    }
  }
}
