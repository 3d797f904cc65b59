package org.questdbsf.exact;

import java.util.Optional;
import org.questdbsf.staged.insert.StagedRows;

/** Rows that the driver can send to staging tables. */
public interface Stageable {
  /** Sends a part's rows to its staging table, unless they are there, and waits for their OKs. */
  StagedRows stage(Part part) throws InterruptedException;

  /** Forgets and returns a part's staged rows, if it has any and they can be staged again. */
  Optional<StagedRows> unstage(Part part);
}
