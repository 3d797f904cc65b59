package org.questdbsf.testserver;

import io.questdb.cairo.TableWriter;

/** Writes the values of one wire column to one table column. */
interface CellWriter {
  /** Writes the given row's value, which must not be null. */
  void put(TableWriter.Row into, int row) throws ValueRefusedException;

  /** The column cannot hold a value. Reported as SCHEMA_MISMATCH with this message. */
  final class ValueRefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    ValueRefusedException(String message) {
      super(message);
    }
  }
}
