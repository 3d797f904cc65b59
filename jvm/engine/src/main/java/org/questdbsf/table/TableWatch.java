package org.questdbsf.table;

import java.util.Set;
import org.questdbsf.net.Endpoint;
import org.questdbsf.table.AdmissionCheck.LookupResult;

/**
 * Tells a send loop whether the tables that its {@link AdmissionCheck} admitted are still the same.
 * Loop's thread only. Times are clock nanoseconds.
 */
public interface TableWatch {
  /** Knows no table. */
  TableWatch NONE = new TableWatch() {};

  /**
   * What a lookup must cover.
   *
   * @param since its earliest acceptable start
   * @param columns whether later frames need columns that are as new; see {@link #followColumns}
   * @param suspects tables that must be shown to exist, since servers list a dropped one for a
   *     moment; names in lower case
   */
  record Query(long since, boolean columns, Set<String> suspects) {}

  /** What a lookup found, and when it began. */
  record Lookup(LookupResult result, long began) {}

  /**
   * Called when an acknowledgement does not account for a table's rows: the table was replaced, or
   * the server lost the rows in another way.
   */
  default void unproven(Endpoint endpoint, String table) {}

  /**
   * The identity that distinguishes a table from others that have had its name, as of the last
   * lookup; null if unknown.
   */
  default String identity(Endpoint endpoint, String table) {
    return null;
  }

  /** Whether {@link #lookUp} can verify the identity of all tables on this server. */
  default boolean identifiesTables(Endpoint endpoint) {
    return false;
  }

  /**
   * Whether a frame sent at this time needs newer columns. Must be cheap: asked before each frame.
   *
   * @param quiet whether all sent frames are acknowledged
   */
  default boolean isDue(boolean quiet, long time) {
    return false;
  }

  /**
   * The maximum age of a lookup that a frame may rely on.
   *
   * @param quiet whether all sent frames are acknowledged
   */
  default long maxLookupAge(boolean quiet) {
    return 0;
  }

  /**
   * Verifies that the tables are unchanged, and checks those that were replaced.
   *
   * @throws AdmissionDenied if nothing more may be sent
   */
  default Lookup lookUp(Endpoint endpoint, Query query)
      throws AdmissionDenied, InterruptedException {
    return new Lookup(LookupResult.SAME, query.since);
  }

  /** Whether a frame must wait for {@link #followColumns}. Must be cheap: asked for each frame. */
  default boolean hasOldColumns(String table) {
    return false;
  }

  /**
   * Reads the columns that the last lookup has left out. They take a statement for each table, so
   * only the table of a frame is read.
   *
   * @param table null for all tables
   */
  default LookupResult followColumns(Endpoint endpoint, String table)
      throws AdmissionDenied, InterruptedException {
    return LookupResult.SAME;
  }
}
