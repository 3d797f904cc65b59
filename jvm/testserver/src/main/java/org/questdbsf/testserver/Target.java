package org.questdbsf.testserver;

import io.questdb.cairo.ColumnType;

/** The table column that receives a wire column's values. */
record Target(int index, String name, int type) {
  short tag() {
    return ColumnType.tagOf(type);
  }

  /** The SQL name of the type. */
  String typeName() {
    return ColumnType.nameOf(type);
  }
}
