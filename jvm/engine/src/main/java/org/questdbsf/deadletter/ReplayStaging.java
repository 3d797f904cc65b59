package org.questdbsf.deadletter;

import java.util.ServiceLoader;
import org.questdbsf.net.ConnectSettings;

/**
 * A staging table for dead-letter records of a write with {@code version_column}. Its commit leaves
 * out the outdated rows: those whose stored row has a higher version. Staged writes are in a module
 * above this one, which provides the {@link Factory}.
 */
public interface ReplayStaging extends AutoCloseable {
  /** Creates staging tables. */
  interface Factory {
    /**
     * Creates one like the table.
     *
     * @param isNumbered whether the rows get the {@link #numberColumn}. Without it, the last row of
     *     each key is compared, and not the one with the highest version
     */
    ReplayStaging open(
        ConnectSettings servers, String table, String versionColumn, boolean isNumbered)
        throws InterruptedException;
  }

  /** Returns the factory of this class path. */
  static Factory factory() {
    return ServiceLoader.load(Factory.class, Factory.class.getClassLoader())
        .findFirst()
        .orElseThrow();
  }

  /** The table to send the rows to. */
  String table();

  /** The LONG column in which the rows are numbered from 0. */
  String numberColumn();

  /**
   * Upserts the acknowledged rows, and returns how many were outdated.
   *
   * @param dropped how many of the {@code rows} were rejected
   */
  long commit(long rows, long dropped) throws InterruptedException;

  /** Drops the staging table. */
  @Override
  void close();
}
