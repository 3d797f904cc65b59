package org.questdbsf.qwp.result;

import java.util.List;

/** One batch of a query's result, stored by column. The decoder reuses it for later batches. */
public final class ResultBatch {
  private final List<ResultColumn> columns;
  private int rows;

  /** Creates an empty batch that accepts only these types. */
  public ResultBatch(List<ResultType> types) {
    columns = types.stream().map(ResultColumn::new).toList();
  }

  /** The columns, in the order of the select list. */
  public List<ResultColumn> columns() {
    return columns;
  }

  /** The number of rows. */
  public int rows() {
    return rows;
  }

  /** Sets the number of rows: at most those that were decoded, unless there are no columns. */
  public void setRows(int count) {
    rows = count;
  }
}
