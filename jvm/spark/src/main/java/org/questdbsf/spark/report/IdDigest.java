package org.questdbsf.spark.report;

import java.io.Serializable;

/**
 * Sums up how an attempt at a batch has used the ids of {@code exactly_once}. The sums do not
 * depend on the split into tasks. Ledgers store them, so their definitions must never change.
 *
 * @param groups a hash of how many rows each time or message has
 * @param letters how many rows the tasks have refused
 * @param destinations a hash of which ids went to which table, and which to the dead letters
 */
public record IdDigest(long groups, long letters, long destinations) implements Serializable {

  /** The digest of the rows of both. */
  public IdDigest plus(IdDigest other) {
    return new IdDigest(
        groups + other.groups, letters + other.letters, destinations + other.destinations);
  }
}
