package org.questdbsf.read;

import java.io.Serializable;
import java.util.Map;

/**
 * What all cursors of one read share.
 *
 * @param identity that of the planned table, see {@link TableChoice}; null if one cursor reads all
 *     rows, so that it may take whichever table has the name
 * @param seen the table as the driver has just seen it; or null
 * @param floors for each table behind the read, the last transaction that every query must see
 * @param watched what must be complete for each query
 * @param awaitsWal whether a cursor must first wait for the log of the table with that identity
 * @param rowBytes the expected width of a row; 0 if it is unknown
 * @param maxBatchRows the most rows in one batch
 * @param compressionLevel the zstd level to ask for; 0 for no compression
 */
public record CursorSettings(
    String identity,
    TableVersion seen,
    Map<String, Long> floors,
    Watched watched,
    boolean awaitsWal,
    long rowBytes,
    int maxBatchRows,
    int compressionLevel)
    implements Serializable {
  /** The settings for a cursor that watches nothing. */
  public CursorSettings(
      String identity,
      TableVersion seen,
      Map<String, Long> floors,
      boolean awaitsWal,
      long rowBytes,
      int maxBatchRows,
      int level) {
    this(identity, seen, floors, Watched.NOTHING, awaitsWal, rowBytes, maxBatchRows, level);
  }

  /** The settings for a cursor that runs long after planning. */
  public CursorSettings later(boolean awaits, Map<String, Long> newFloors) {
    return new CursorSettings(
        identity, null, newFloors, watched, awaits, rowBytes, maxBatchRows, compressionLevel);
  }
}
