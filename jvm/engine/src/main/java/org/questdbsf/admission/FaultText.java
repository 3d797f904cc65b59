package org.questdbsf.admission;

import org.questdbsf.convert.ConvertedFrame;

/** Describes, for an error message, why a {@link SchemaMatch} has rejected a row. */
public final class FaultText {
  private FaultText() {}

  /** The column and the reason, without the table and the row's number. */
  public static String describe(ConvertedFrame.Fault fault) {
    if (fault.column() == null) {
      return fault.error().fault();
    }
    String column =
        fault.column().isEmpty() ? "designated timestamp" : "column '" + fault.column() + "'";
    return column + ": " + fault.error().fault();
  }

  /** As {@link #describe}, and names the statement that cures it, if there is one. */
  public static String withCure(String table, ConvertedFrame.Fault fault) {
    return describe(fault) + TypeChange.toStore(table, fault.column(), fault.role(), fault.error());
  }
}
