package org.questdbsf.exact;

import java.util.List;
import java.util.Optional;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.replay.Transaction;
import org.questdbsf.sender.Sender;

/** The rows of all tasks of a write, on the driver, with the sender that commits them. */
public interface HeldRows extends Stageable {
  List<Part> parts();

  /** Whether all rows are in memory, and few enough for one connection. */
  boolean fitTransaction();

  /**
   * Publishes a transaction.
   *
   * @param withRows false for one that only waits for a server
   */
  Transaction begin(boolean withRows) throws InterruptedException;

  /** The sender of that transaction. */
  Sender sender();

  /** Stops that sender. Nothing leaves it after this call. */
  void discard();

  /** What sends the rows if they do not fit one transaction; empty if they are staged then. */
  Optional<OpenGroups> groups();

  /** Creates a part's table if the write may, and checks it, if a server answers. */
  void checkTable(Part part) throws InterruptedException;

  /**
   * Hears that a table has the rows, in a transaction up to this one, although no OK has named it.
   */
  void stored(Endpoint host, TableDescription table, long transaction);

  /**
   * Hears that the commit goes on for a while.
   *
   * @param failure why SQL does not answer; null if it does
   * @throws InterruptedException if the write is cancelled
   */
  void waiting(SqlFailure failure) throws InterruptedException;
}
