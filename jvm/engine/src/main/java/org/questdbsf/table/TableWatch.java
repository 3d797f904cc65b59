package org.questdbsf.table;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.questdbsf.metadata.ServerRelease;

/**
 * Tells a send loop whether the tables of one connection are still the same. Loop's thread only.
 * Times are clock nanoseconds.
 */
public interface TableWatch {
  /** Knows no table. */
  TableWatch NONE = new TableWatch() {};

  /** The result of a lookup, from the least to the most serious. */
  enum LookupResult {
    /** All tables are unchanged. */
    SAME,
    /**
     * The tables are the same, but a column was removed or has another type. Sent frames are safe.
     * Further frames need a new connection: the server applies the next one to the old columns.
     */
    ALTERED,
    /** The lookup was inconclusive. */
    UNKNOWN,
    /**
     * At least one table was replaced since this connection first wrote to it. Further frames need
     * a new connection: the server may lose rows sent through one that wrote to the old table.
     */
    REPLACED
  }

  /**
   * What a lookup must cover. Names are in lower case.
   *
   * @param since its earliest acceptable start
   * @param columns whether frames will rely on it, and not only OKs
   * @param suspects tables that must be shown to exist, since servers list a dropped one for a
   *     moment
   * @param backfilled a table of which all read-only partitions are needed, or null
   */
  record Query(long since, boolean columns, Set<String> suspects, String backfilled) {}

  /**
   * What a lookup found, and when it began.
   *
   * @param failure why no frame may rely on it, or null
   */
  record Lookup(LookupResult result, long began, String failure) {}

  /** The server's release, if lookups can verify the identity of all tables; otherwise empty. */
  default Optional<ServerRelease> release() {
    return Optional.empty();
  }

  /** A table as of the last lookup, matched with its rows; null to send its frames unconverted. */
  default SchemaMatch match(String table) {
    return null;
  }

  /**
   * How new a lookup a frame needs now; empty if it needs none. Must be cheap: asked before each
   * frame.
   *
   * @param quiet whether all sent frames are acknowledged
   */
  default OptionalLong dueSince(boolean quiet, long now) {
    return OptionalLong.empty();
  }

  /**
   * Verifies that the tables are unchanged, and checks those that are new or were replaced.
   *
   * @throws AdmissionDenied if nothing more may be sent
   */
  default Lookup lookUp(Query query) throws AdmissionDenied, InterruptedException {
    return new Lookup(LookupResult.SAME, query.since, null);
  }

  /** Called when an acknowledgement does not account for a table's rows. */
  default void unproven(String table) {}
}
