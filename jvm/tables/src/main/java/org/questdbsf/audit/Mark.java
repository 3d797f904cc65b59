package org.questdbsf.audit;

/**
 * A transaction that a server has acknowledged. Its number alone proves little, because other
 * writers bring a restored log up to that number again. But they do so later, so the mark also
 * knows by when the transaction was committed.
 *
 * @param directory with the id, it tells a renamed table from another that has got its id
 * @param atMillis a time after the acknowledgement, by the driver's clock
 * @param server what the last audit had found by then; null before the first
 * @param committedMicros the transaction's time in the log, once an audit has found it there; else
 *     null
 */
public record Mark(
    String host,
    String table,
    long tableId,
    String directory,
    long transaction,
    long atMillis,
    Identity server,
    Long committedMicros) {

  /** Allows for clocks that drift between two audits. No server is restored in less. */
  private static final long DRIFT_MILLIS = 250;

  /**
   * What an audit has found of a server.
   *
   * @param database the id that QuestDB gives an empty data directory; null if it does not tell
   * @param aheadMillis at most how far its clock is ahead of the driver's
   */
  public record Identity(String database, long aheadMillis) {}

  public boolean isOfSameTable(Mark other) {
    return tableId == other.tableId && directory.equals(other.directory) && host.equals(other.host);
  }

  /** Whether the server is known to have another data directory than the one that acknowledged. */
  boolean isOfAnotherDatabase(Identity now) {
    return server != null
        && server.database != null
        && now.database != null
        && !server.database.equals(now.database);
  }

  public boolean isOfSameDatabase(Identity now) {
    return server != null && server.database != null && server.database.equals(now.database);
  }

  /**
   * Whether a transaction with this number and this time is the one that was acknowledged. Either
   * clock may have been set since the last audit, so the difference that allows more counts.
   */
  public boolean matches(long micros, Identity now) {
    if (committedMicros != null) {
      return micros == committedMicros;
    }
    long ahead = Math.max(now.aheadMillis, server == null ? Long.MIN_VALUE : server.aheadMillis);
    return micros / 1000 <= atMillis + ahead + DRIFT_MILLIS;
  }

  public Mark confirmed(long micros, Identity now) {
    return new Mark(host, table, tableId, directory, transaction, atMillis, now, micros);
  }
}
