package org.questdbsf.spark.losses;

import java.io.IOException;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.qwp.Names;
import org.slf4j.Logger;

/**
 * The tables to which the {@code foreachBatch} of a stream has appended, in a file of its
 * checkpoint. If that file fails, the stream goes on, and a table counts as new. Blocking.
 */
public record StreamTables(LedgerFiles files) {
  private static final Logger LOG = EscapingLogger.of(StreamTables.class);
  private static final String FILE = "written-tables";

  /** Whether {@link #add} has noted this table, in any run. */
  public boolean has(String table) {
    try {
      return read().lines().anyMatch(Names.fold(table)::equals);
    } catch (IOException e) {
      LOG.debug("Cannot read {}.", files.shown(FILE), e);
      return false;
    }
  }

  /** Notes a table that exists. */
  public void add(String table) {
    try {
      synchronized (StreamTables.class) { // writes of a foreachBatch may run in parallel
        String known = read();
        if (known.lines().noneMatch(Names.fold(table)::equals)) {
          files.write(FILE, known + Names.fold(table) + "\n", /* createIfMissing= */ true);
        }
      }
    } catch (IOException e) {
      LOG.debug("Cannot write {}.", files.shown(FILE), e);
    }
  }

  private String read() throws IOException {
    return files.readText(FILE).orElse("");
  }
}
