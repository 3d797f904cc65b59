package org.questdbsf.admission;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.CauseKind;
import org.questdbsf.metadata.ServerRelease;

/**
 * Tells a send loop whether the tables of one connection are still the same. No method waits: a
 * lookup is a {@link Request} that another thread performs. Loop's thread only. Times are clock
 * nanoseconds.
 */
public interface TableWatch {
  /** Knows no table. */
  TableWatch NONE = new TableWatch() {};

  /** The result of a lookup, from the least to the most serious. */
  enum LookupResult {
    /** All tables are unchanged. */
    SAME,
    /**
     * The tables are the same, but a column was removed or has another type, or the connection has
     * written to many that are forgotten. Sent frames are safe. Further frames need a new
     * connection: the server applies the next one to the old columns, and holds a writer for each
     * table.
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
   */
  record Query(long since, boolean columns, Set<String> suspects) {}

  /**
   * What a lookup found, and when it began. Names are in lower case.
   *
   * @param failure why it cannot decide OKs, or null
   * @param replaced the tables that make it {@link LookupResult#REPLACED}
   * @param passed whether their successors have passed their checks
   */
  record Lookup(
      LookupResult result, long began, Obstacle failure, Set<String> replaced, boolean passed) {
    /** A lookup that names no table. */
    public Lookup(LookupResult result, long began, Obstacle failure) {
      this(result, began, failure, Set.of(), true);
    }
  }

  /** A lookup that has yet to be made. It holds all that it needs of the watch. */
  @FunctionalInterface
  interface Request {
    /** Runs the SQL. Any thread, but only one request of a sender at a time. */
    Answer perform() throws InterruptedException;
  }

  /** What a {@link Request} has brought back. */
  @FunctionalInterface
  interface Answer {
    /** Updates the watch with it, and returns what it means for the connection. */
    Lookup apply(long now);
  }

  /** Why frames or OKs wait. */
  record Obstacle(Kind kind, String cause, CauseKind causeKind) {
    Obstacle(Kind kind, String cause) {
      this(kind, cause, CauseKind.OTHER);
    }

    static Obstacle of(Kind kind, AdmissionDenied denied) {
      return new Obstacle(
          kind, denied.error().detail().replaceFirst("\\.$", ""), denied.causeKind());
    }

    /** What may end it. */
    public enum Kind {
      /** The server must apply the table's log. */
      LOG,
      /** SQL must answer again. */
      FAILURE,
      /** SQL refuses the login, perhaps for good. */
      LOGIN
    }
  }

  /** The server's release; empty until a lookup has succeeded on this connection. */
  default Optional<ServerRelease> release() {
    return Optional.empty();
  }

  /** Whether an OK must wait for a lookup, which records the types of a new table. */
  default boolean awaitsRecord() {
    return false;
  }

  /** Whether lookups can verify the identity of all tables. */
  default boolean checksAll() {
    return false;
  }

  /** A table as of the last lookup, matched with its rows; null to send its frames unconverted. */
  default SchemaMatch match(String table) {
    return null;
  }

  /**
   * How new a lookup a frame needs now; empty if it needs none. Must be cheap: asked before each
   * frame.
   *
   * @param table the frame's table; null if it may have any
   * @param quiet whether all sent frames are acknowledged
   */
  default OptionalLong dueSince(String table, boolean quiet, long now) {
    return OptionalLong.empty();
  }

  /**
   * Prepares a lookup that verifies that the waiting tables are unchanged, and checks those that
   * are new, changed or replaced. Apply its answer before the next request.
   */
  default Request request(Query query, long now) {
    return () -> answeredAt -> new Lookup(LookupResult.SAME, query.since, null);
  }

  /** Whether the last lookup went on for a second or more after it had described a table. */
  default boolean isStale(String table, long now) {
    return false;
  }

  /**
   * Why a frame must wait after the last lookup, or null.
   *
   * @param table as for {@link #dueSince}
   * @throws AdmissionDenied if it can never be sent
   */
  default Obstacle obstacle(String table) throws AdmissionDenied {
    return null;
  }

  /** Whether a table may have only one commit in flight, because no lookup could vouch for more. */
  default boolean needsSingleOks(String table) {
    return false;
  }

  /** Records that a frame is about to be sent; {@code table} as for {@link #dueSince}. */
  default void sending(String table) {}

  /** The earliest designated time that a waiting frame of a table may have. */
  default long oldestMicros(String table) {
    return Long.MIN_VALUE;
  }

  /** A table's retention floor; null if it is not watched. */
  default RetentionFloor floor(String table) {
    return null;
  }

  /**
   * Whether a frame gives the columns that its table lacks the types that earlier frames have given
   * them. If not, the server would force its values into those types, so the frame must wait until
   * a lookup shows the columns.
   *
   * @param columns by folded name
   * @param isHead whether the earlier frames are acknowledged, so that this lookup is now due
   */
  default boolean mayAdd(String table, Map<String, ColumnType> columns, boolean isHead) {
    return true;
  }

  /** Records that the server will have these new columns once it has acknowledged a frame. */
  default void adds(String table, Map<String, ColumnType> columns, long fsn) {}

  /** Whether other tables than these have frames that wait. Names are in lower case. */
  default boolean hasOthersThan(Set<String> tables) {
    return false;
  }

  /** Records that the OK through a frame has named this transaction for so many rows of a table. */
  default void committed(String table, long transaction, long rows, long fsn, long now) {}

  /** Called when an acknowledgement does not account for a table's rows. */
  default void unproven(String table) {}

  /** Nanoseconds until {@link #requestVisibleRows} has something to do. */
  default long untilVisibleRows(long now) {
    return Long.MAX_VALUE;
  }

  /** Prepares a lookup of whether the rows of idle tables are applied. It decides nothing. */
  default Request requestVisibleRows(long now) {
    return () -> answeredAt -> new Lookup(LookupResult.SAME, now, null);
  }
}
