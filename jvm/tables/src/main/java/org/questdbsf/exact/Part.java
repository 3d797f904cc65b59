package org.questdbsf.exact;

import java.io.Serializable;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.frame.FrameHash;

/**
 * The rows of a write for one table.
 *
 * @param table in lower case
 * @param hash {@link FrameHash#NONE} for a plain append
 * @param times empty if the server sets their timestamps
 */
public record Part(String table, long rows, FrameHash hash, TimeSpan times)
    implements Serializable {
  public Part plus(Part other) {
    return new Part(table, rows + other.rows, hash.plus(other.hash), times.plus(other.times));
  }
}
