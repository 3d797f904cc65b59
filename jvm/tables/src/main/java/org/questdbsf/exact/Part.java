package org.questdbsf.exact;

import java.io.Serializable;
import org.questdbsf.metadata.TimeSpan;

/**
 * The rows of a write for one table.
 *
 * @param table in lower case
 * @param hash their {@code FrameHash}; 0 for a plain append
 * @param times empty if the server sets their timestamps
 */
public record Part(String table, long rows, long hash, TimeSpan times) implements Serializable {
  public Part plus(Part other) {
    return new Part(table, rows + other.rows, hash + other.hash, times.plus(other.times));
  }

  boolean mayShareRowsWith(Part other) {
    return table.equals(other.table)
        && (times.isEmpty() || other.times.isEmpty() || times.overlaps(other.times));
  }
}
