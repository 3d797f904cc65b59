package org.questdbsf.sender;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.error.SfException;
import org.questdbsf.fit.Refit;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.table.KnownTables;
import org.questdbsf.table.TableFit;
import org.questdbsf.table.TableSpec;
import org.questdbsf.table.TableSpec.Origin;

/**
 * Refuses a plain sender's rows before the log has them, if their table is known not to take them.
 * It runs the refit that the send loop would run. Producer's thread only.
 */
final class RowJudge {
  /** What was decided for a block, until it gets a column or its table changes. */
  private record Verdict(
      TableBlock block,
      KnownTables.Entry table,
      int columns,
      TableFit fit,
      boolean typesFit,
      List<ColumnBuffer> needValues) {}

  private final KnownTables tables;
  private final Map<String, Verdict> verdicts = new HashMap<>();
  private final MessageEncoder encoder = new MessageEncoder();

  RowJudge(KnownTables tables) {
    this.tables = tables;
  }

  /**
   * Judges the ended rows [from, to).
   *
   * @param firstNumber the number of the block's first row in error messages; negative for none
   * @throws SfException VALUE_INVALID or TABLE_MISMATCH
   */
  void check(TableBlock block, int from, int to, Origin origin, long firstNumber)
      throws InterruptedException {
    KnownTables.Entry table = tables.lookUp(block.table(), Long.MAX_VALUE);
    if (fault(block, from, to, origin, table) == null) {
      return;
    }
    // The table may have been corrected since it was last seen.
    Refit.Fault fault = fault(block, from, to, origin, tables.lookUp(block.table(), 0));
    if (fault != null) {
      String row = firstNumber < 0 ? ", " : ", row " + (firstNumber + from + fault.row()) + ", ";
      String place = fault.column() == null ? " cannot take the rows: " : row;
      throw new SfException(
          fault.error().code(),
          "table '%s'%s%s".formatted(block.table(), place, TableFit.describe(fault)));
    }
  }

  private Refit.Fault fault(
      TableBlock block, int from, int to, Origin origin, KnownTables.Entry table) {
    if (table == null) {
      return null;
    }
    Verdict verdict = verdict(block, origin, table);
    boolean fits = verdict.typesFit;
    for (int i = 0; fits && i < verdict.needValues.size(); i++) {
      fits = !verdict.needValues.get(i).hasNulls(from, to);
    }
    if (fits) {
      return null;
    }
    encoder.encode(block, from, to, block.dictionary(), 0, 0);
    return StoredFrame.of(encoder.array(), 0, encoder.length(), block.dictionary()::utf8)
        .flatMap(frame -> verdict.fit.refit(frame, column -> origin))
        .flatMap(refit -> refit.faults().stream().findFirst())
        .orElse(null);
  }

  @SuppressWarnings("ReferenceEquality") // asked for each row, so it must be cheap
  private Verdict verdict(TableBlock block, Origin origin, KnownTables.Entry table) {
    Verdict verdict = verdicts.get(block.table());
    if (verdict == null
        || verdict.block != block
        || verdict.table != table
        || verdict.columns != block.columnChanges()) {
      TableFit fit =
          new TableFit(TableSpec.leftToServer(block.table(), List.of(), null), table.facts());
      verdict =
          new Verdict(
              block,
              table,
              block.columnChanges(),
              fit,
              fit.takesColumnsOf(block),
              fit.needingValues(block, origin));
      verdicts.put(block.table(), verdict);
    }
    return verdict;
  }
}
