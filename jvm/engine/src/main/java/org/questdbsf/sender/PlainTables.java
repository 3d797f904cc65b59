package org.questdbsf.sender;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.table.TableCheck;
import org.questdbsf.table.TableSpec;
import org.questdbsf.target.SlotTargetFile;

/**
 * Registers a plain sender's tables for checking. Its spec grows as the rows bring new columns.
 * Producer's thread only.
 */
final class PlainTables {
  private final TableCheck check;
  private final RowJudge judge; // null if the user has asked for rows to be dropped instead
  private final SlotTargetFile targetFile; // null for an in-memory ring
  private final Map<String, Known> tables = new HashMap<>();

  /** The columns of all blocks of a table. A column may appear with more than one type. */
  private static final class Known {
    final Set<TableSpec.Column> columns = new LinkedHashSet<>();
    QwpType designated;
    TableSpec recorded; // the spec that an earlier process recorded in the slot, or null

    /** Prefer nanoseconds: a column that accepts them also accepts microseconds. */
    void designated(QwpType type) {
      designated = designated == QwpType.TIMESTAMP_NANOS ? designated : type;
    }
  }

  /**
   * @param targetFile the slot's target file, or null; the tables that an earlier process recorded
   *     there are also checked
   */
  PlainTables(TableCheck check, SlotTargetFile targetFile, boolean refusesRows) {
    this.judge = refusesRows ? new RowJudge(check.known()) : null;
    this.check = check;
    this.targetFile = targetFile;
    if (targetFile != null) {
      targetFile.tables().forEach(this::resume);
    }
  }

  /** Refuses rows that their table is known not to take; see {@link RowJudge#check}. */
  void judge(TableBlock block, int from, int to, TableSpec.Origin origin, long firstNumber)
      throws InterruptedException {
    if (judge != null) {
      judge.check(block, from, to, origin, firstNumber);
    }
  }

  private void resume(TableSpec spec) {
    Known known = known(spec.table());
    known.recorded = spec;
    known.columns.addAll(spec.columns());
    if (spec.designatedType() != null) {
      known.designated(spec.designatedType());
    }
    check.require(spec);
  }

  private Known known(String table) {
    return tables.computeIfAbsent(Names.fold(table), name -> new Known());
  }

  /**
   * Registers a block's columns for checking. Call it before publishing a frame with new columns.
   *
   * @throws org.questdbsf.error.SfException DISK_FAILED if the slot cannot record the columns
   */
  void register(TableBlock block, TableSpec.Origin origin) {
    Known known = known(block.table());
    boolean grown = false;
    for (ColumnBuffer column : block.columns()) {
      grown |= known.columns.add(TableSpec.Column.of(column.name(), column.type(), origin));
    }
    QwpType before = known.designated;
    if (block.designatedType() != null) {
      known.designated(block.designatedType());
    }
    if (grown || before != known.designated || known.columns.isEmpty()) {
      require(block.table(), known);
    }
    block.noteColumns();
  }

  private void require(String table, Known known) {
    List<TableSpec.Column> columns = List.copyOf(known.columns);
    check.require(
        known.recorded == null
            ? TableSpec.leftToServer(table, columns, known.designated)
            : known.recorded.with(columns, known.designated));
    if (targetFile != null) {
      targetFile.require(check.required());
    }
  }
}
