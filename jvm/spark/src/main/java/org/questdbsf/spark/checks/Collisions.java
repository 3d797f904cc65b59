package org.questdbsf.spark.checks;

import java.io.Serializable;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.qwp.Names;

/**
 * What a {@link KeySample} has found.
 *
 * @param rows an estimate of the rows that went to tables with keys
 * @param replaced an estimate of those that a row with other values has replaced
 * @param found how many of the latter were in the sample itself
 * @param example the table of one of them, or null
 */
public record Collisions(double rows, double replaced, long found, Table example)
    implements Serializable {
  public static final Collisions NONE = new Collisions(0, 0, 0, null);

  /** Most feeds correct a row now and then, which is what keys are for. */
  private static final double MIN_SHARE = 0.05;

  private static final int MIN_FOUND = 10;

  /** A table with its deduplication keys, the designated timestamp among them. */
  record Table(String name, List<String> keys) implements Serializable {
    /** The same whether the options or the server have given the keys. */
    Set<String> foldedKeys() {
      return keys.stream().map(Names::fold).collect(Collectors.toSet());
    }

    boolean hasRowIds() {
      return foldedKeys().contains(Names.ROW_ID);
    }
  }

  Collisions plus(Collisions other) {
    return new Collisions(
        rows + other.rows,
        replaced + other.replaced,
        found + other.found,
        other.replaced > replaced ? other.example : example);
  }

  boolean areMany() {
    return found >= MIN_FOUND && replaced >= MIN_SHARE * rows;
  }

  /** In steps of five, because the sample is no more exact. One row of each key always stays. */
  long percent() {
    return Math.min(99, 5 * Math.round(20 * replaced / rows));
  }
}
