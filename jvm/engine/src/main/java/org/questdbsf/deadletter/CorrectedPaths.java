package org.questdbsf.deadletter;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.message.MessageLayout.Column;
import org.questdbsf.message.MessagePaths;
import org.questdbsf.message.PathStep;
import org.questdbsf.qwp.Names;

/** Gives the columns of a letter's layout the paths of a replay's {@code json_fields}. */
final class CorrectedPaths {
  private CorrectedPaths() {}

  /**
   * Returns the layout with other paths for some fields of {@code json_schema}.
   *
   * @throws SfException CONFIG_INVALID_VALUE if a path is malformed, or a field is unknown
   */
  static MessageLayout of(MessageLayout recorded, Map<String, String> paths) {
    List<Column> columns = new ArrayList<>(recorded.columns());
    paths.forEach((field, path) -> {
      boolean found = false;
      for (int i = 0; i < columns.size(); i++) {
        Column column = recorded.columns().get(i);
        int depth = depthIn(field, column);
        if (depth >= 0) {
          columns.set(i, moved(column, depth, path, recorded.rows()));
          found = true;
        }
      }
      if (!found) {
        throw new SfException(
            ErrorCode.CONFIG_INVALID_VALUE,
            "json_fields names '%s', but the letter's fields are %s; put one of them before the path"
                .formatted(Escaping.excerpt(field), columns.stream().map(Column::name).toList()));
      }
    });
    return new MessageLayout(
        recorded.zone(), recorded.rows(), recorded.nulls(), columns, recorded.keys());
  }

  /**
   * How many steps a column lies below a field; -1 if it belongs to another. A letter records only
   * the columns, after structs were flattened and names cleaned. The steps into a struct are the
   * last of a column's path, and its name ends with their keys.
   */
  private static int depthIn(String field, Column column) {
    List<PathStep> path = column.path() == null ? List.of() : column.path();
    String name = Names.fold(column.name());
    String below = "";
    for (int depth = 0; ; depth++) {
      if (name.equals(Names.fold(field + below))
          || name.equals(Names.fold(Names.cleanColumn(field + below, Short.MAX_VALUE)))) {
        return depth;
      }
      if (depth == path.size() || !path.get(path.size() - 1 - depth).folds()) {
        return -1;
      }
      below = "_" + path.get(path.size() - 1 - depth).key() + below;
    }
  }

  private static Column moved(Column column, int depth, String text, List<PathStep> rows) {
    if (text.equals(MessagePaths.POSITION)) {
      if (depth > 0 || !List.<Object>of("integer", "long").contains(column.type())) {
        throw new SfException(
            ErrorCode.CONFIG_INVALID_VALUE,
            "json_fields: column '%s' is no INT, so it cannot get a position; give it a path"
                .formatted(column.name()));
      }
      return new Column(column.name(), null, Set.of(), column.type(), null);
    }
    List<PathStep> old = column.path() == null ? List.of() : column.path();
    int top = old.size() - depth;
    List<PathStep> path = MessagePaths.field(text, rows);
    Set<Integer> required =
        new HashSet<>(column.required().contains(top) ? MessageLayout.whole(path) : Set.of());
    for (int at = top; at < old.size(); at++) {
      path.add(old.get(at));
      if (column.required().contains(at + 1)) {
        required.add(path.size());
      }
    }
    return new Column(column.name(), path, required, column.type(), column.format());
  }
}
