package org.questdbsf.statement;

import java.util.Collections;
import java.util.List;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;

/** Lets a column keep its recorded Spark type through {@code ALTER TABLE ... RENAME COLUMN}. */
final class ColumnRenames {
  private ColumnRenames() {}

  /** Call this after a statement has succeeded. Any other statement costs no request. */
  static void record(StatementText statement, ServerTables server) {
    if (!statement.isAlter() || statement.clause().indexOf("rename") != 0) {
      return;
    }
    List<String> words = statement.normalized().stream().map(one -> one.replace("'", "")).toList();
    int first = Collections.indexOfSubList(words, List.of("rename", "column")) + 2;
    for (String name : statement.loggedIn()) {
      for (int at = first; at + 2 < words.size(); at += 4) { // old TO new, old TO new
        RecordedTypes.renameColumn(server, name, words.get(at), words.get(at + 2));
      }
    }
  }
}
