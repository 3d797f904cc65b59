package org.questdbsf.sender;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.error.SfException;
import org.questdbsf.error.ShownLog;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.table.TableCheck;
import org.questdbsf.table.TableSpec;
import org.questdbsf.target.SlotTargetFile;
import org.slf4j.Logger;

/**
 * Registers a plain sender's tables for checking. Its spec grows as the rows bring new columns.
 * Producer's thread only.
 */
final class PlainTables {
  private static final Logger LOG = ShownLog.of(PlainTables.class);

  private final TableCheck check;
  private final RowJudge judge; // null if the user has asked for rows to be dropped instead
  private final SlotTargetFile targetFile; // null for an in-memory ring
  private final Map<String, Known> tables = new HashMap<>();
  private boolean unrecorded; // the target file lacks some requirements

  /** The columns of all blocks of a table. A column may appear with more than one type. */
  private static final class Known {
    final Set<TableSpec.Column> columns = new LinkedHashSet<>();
    QwpType designated;
    TableSpec recorded; // from create(), or from an earlier process of the slot; or null
    boolean requested; // whether it is from create()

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
    if (judge == null) {
      return;
    }
    try {
      judge.check(block, from, to, origin, firstNumber);
    } catch (SfException e) {
      // The judge expects the server to create a missing table; this one the loop will create.
      if (!known(block.table()).requested || check.facts(block.table()).isPresent()) {
        throw e;
      }
    }
  }

  /** See {@link Sender#createTable}. */
  boolean create(TableSpec spec, boolean connected) throws InterruptedException {
    boolean exists = connected && check.checkNow(spec);
    Known known = known(spec.table());
    if (!exists && known.requested) {
      // With a server, the earlier request would have created the table.
      if (!spec.dedupKeys().isEmpty() && !spec.dedupKeys().equals(known.recorded.dedupKeys())) {
        LOG.warn(
            "Table '{}' was already requested with dedup keys {} instead of {}.",
            spec.table(),
            known.recorded.dedupKeys(),
            spec.dedupKeys());
      }
      return false;
    }
    List<TableSpec.Column> earlier = List.copyOf(known.columns);
    known.columns.clear();
    known.columns.addAll(spec.columns()); // first, because the first type of a name is created
    known.columns.addAll(earlier);
    known.recorded = spec;
    require(spec.table(), known);
    record();
    known.requested = true;
    return exists;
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
   * @throws SfException DISK_FAILED if the slot cannot record the columns
   */
  void register(TableBlock block, TableSpec.Origin origin) {
    expect(block, origin);
    record();
    block.noteColumns();
  }

  /**
   * Notes the columns of a block that is about to be registered. The target file is written whole,
   * so the blocks of a flush should share one write.
   */
  void expect(TableBlock block, TableSpec.Origin origin) {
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
  }

  private void require(String table, Known known) {
    List<TableSpec.Column> columns = List.copyOf(known.columns);
    check.require(
        known.recorded == null
            ? TableSpec.leftToServer(table, columns, known.designated)
            : known.recorded.with(columns, known.designated));
    unrecorded = targetFile != null;
  }

  private void record() {
    if (unrecorded) {
      targetFile.require(check.required());
      unrecorded = false;
    }
  }
}
