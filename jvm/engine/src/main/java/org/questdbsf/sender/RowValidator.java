package org.questdbsf.sender;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.questdbsf.admission.FaultText;
import org.questdbsf.admission.KnownTables;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.Origin;
import org.questdbsf.admission.ValueCheck;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.TableState;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.runtime.StandIns;

/**
 * Refuses a plain sender's rows before they enter the ring, if their table is known to reject them.
 * It finds out by running the same conversion as the send loop. Producer's thread only.
 */
final class RowValidator {
  /**
   * The cached check of a block's schema. It is valid until its columns or its table change.
   *
   * @param checks see {@link SchemaMatch#checksOf}; null for empty
   */
  private record CheckedSchema(
      TableBlock block,
      TableState table,
      int columns,
      SchemaMatch match,
      Map<String, ValueCheck> checks,
      List<ColumnBuffer> needValues) {}

  /**
   * Ended rows [from, to) of a block.
   *
   * @param nulls the folded names of the columns given as null
   * @param cells the values, if this is one row and they are at hand; or null
   */
  record Rows(TableBlock block, int from, int to, Origin origin, Set<String> nulls, Cell[] cells) {
    /** Whether they certainly set every column of the block. Cheap. */
    boolean fillAllColumns() {
      if (cells == null || cells.length == 0) {
        return origin != Origin.SPARSE;
      }
      int values = cells.length - (cells[cells.length - 1].designated ? 1 : 0);
      return nulls.isEmpty() && values == block.columns().size();
    }

    /** The frame is valid until the encoder's next use. */
    Optional<StoredFrame> asFrame(MessageEncoder encoder) {
      int symbols = block.dictionary().size(); // all count as earlier ones
      encoder.encode(block, from, to, block.dictionary(), symbols, symbols);
      return StoredFrame.of(encoder.array(), 0, encoder.length(), block.dictionary()::utf8);
    }

    TimeSpan times() {
      long newest = block.designatedType() == null ? Long.MAX_VALUE : block.newestMicros(from, to);
      return new TimeSpan(block.oldestPossibleMicros(from, to), newest);
    }
  }

  private final KnownTables tables;
  private final boolean refusesValues;
  private final Map<String, CheckedSchema> schemas = new HashMap<>();
  private final MessageEncoder encoder = new MessageEncoder();
  private TableBlock lastWhole; // the last block that was checked as a whole

  /**
   * @param refusesValues false to leave a value that does not fit to the send loop, which keeps its
   *     row as a dead letter; rows with the wrong columns are still refused
   */
  RowValidator(KnownTables tables, boolean refusesValues) {
    this.tables = tables;
    this.refusesValues = refusesValues;
  }

  /**
   * Throws if the table, as far as it is known, would reject one of these rows.
   *
   * @param firstNumber the number of the block's first row in error messages; negative for none
   * @param ignoresRecord whether the table is written with {@code record_types=off}
   * @return the table that takes them; null if the server does not tell
   * @throws SfException VALUE_INVALID or TABLE_MISMATCH
   */
  TableState check(Rows rows, long firstNumber, boolean ignoresRecord) throws InterruptedException {
    String table = rows.block.table();
    long oldest = rows.block.oldestPossibleMicros(rows.from, rows.to);
    TableState state = tables.seen(table, oldest);
    if (fault(rows, state, oldest, ignoresRecord) == null) {
      return state;
    }
    // The table may have been corrected since it was last seen.
    state = tables.recheck(table, oldest);
    ConvertedFrame.Fault fault = fault(rows, state, oldest, ignoresRecord);
    if (fault != null) {
      long number = firstNumber + rows.from + fault.row();
      String row = firstNumber < 0 ? ", " : ", row " + number + ", ";
      String place = fault.column() == null ? " cannot take the rows: " : row;
      String message =
          "table '%s'%s%s"
              .formatted(StandIns.shown(table), place, FaultText.withCure(table, fault));
      throw new SfException(fault.error().code(), message);
    }
    return state;
  }

  /** Forgets the checked schemas of some blocks, which would keep these alive. */
  void forget(Predicate<TableBlock> blocks) {
    schemas.values().removeIf(schema -> blocks.test(schema.block));
  }

  private static boolean isOfValue(ConvertedFrame.Fault fault) {
    return fault.error().code() == ErrorCode.VALUE_INVALID;
  }

  private ConvertedFrame.Fault fault(
      Rows rows, TableState table, long oldest, boolean ignoresRecord) {
    if (table == null) {
      return null;
    }
    CheckedSchema schema =
        checkedSchema(rows.block, rows.origin, nullKeys(rows, table), table, ignoresRecord);
    boolean fits = schema.checks != null && pass(rows.cells, schema.checks);
    for (int i = 0; fits && i < schema.needValues.size(); i++) {
      fits = !schema.needValues.get(i).hasNulls(rows.from, rows.to);
    }
    if (fits && (oldest >= table.readOnly().writableFrom() || isWritable(rows, table.readOnly()))) {
      return null;
    }
    return convert(rows, schema);
  }

  private ConvertedFrame.Fault convert(Rows rows, CheckedSchema schema) {
    return rows.asFrame(encoder)
        .flatMap(frame -> schema.match.convert(frame, column -> rows.origin))
        .flatMap(converted ->
            converted.faults().stream().filter(one -> refusesValues || !isOfValue(one)).findFirst())
        .orElse(null);
  }

  private static boolean pass(Cell[] cells, Map<String, ValueCheck> checks) {
    if (checks.isEmpty() || cells == null) {
      return checks.isEmpty();
    }
    for (Cell cell : cells) {
      ValueCheck check = cell.type == null ? null : checks.get(Names.fold(cell.name));
      if (check != null && !check.passes(cell.type, cell::convert)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isWritable(Rows rows, ReadOnlyPartitions readOnly) {
    QwpType type = rows.block.designatedType();
    long from = type == null ? 0 : readOnly.writableFrom();
    ColumnBuffer time = from == 0 ? null : rows.block.designated(type);
    for (int row = rows.from; time != null && row < rows.to; row++) {
      if (!time.hasNulls(row, row + 1)
          && time.microsAt(row) < from
          && readOnly.mayContain(time.microsAt(row))) {
        return false;
      }
    }
    return true;
  }

  /** Only the nulls of keys change a check, so a table has few checked schemas. */
  private static Set<String> nullKeys(Rows rows, TableState table) {
    if (rows.nulls.isEmpty() || rows.origin != Origin.SPARSE || table.table() == null) {
      return Set.of();
    }
    Set<String> keys = new TreeSet<>();
    table.table().dedupKeys().forEach(key -> keys.add(Names.fold(key)));
    keys.retainAll(rows.nulls);
    return keys;
  }

  @SuppressWarnings("ReferenceEquality") // asked for each row, so it must be cheap
  private CheckedSchema checkedSchema(
      TableBlock block,
      Origin origin,
      Set<String> nullKeys,
      TableState table,
      boolean ignoresRecord) {
    String name = nullKeys.isEmpty() ? block.table() : block.table() + "/" + nullKeys;
    CheckedSchema schema = schemas.get(name);
    if (schema == null
        || schema.block != block
        || schema.table != table
        || schema.columns != block.columnChanges()) {
      TableSpec spec = TableSpec.leftToServer(block.table(), List.of(), null);
      ConversionRules rules =
          ConversionRules.PLAIN.withNullsIn(nullKeys).ignoringRecord(ignoresRecord);
      SchemaMatch match = new SchemaMatch(spec.with(rules), table);
      schema =
          new CheckedSchema(
              block,
              table,
              block.columnChanges(),
              match,
              match.checksOf(block).orElse(null),
              match.needingValues(block, origin));
      if (origin != Origin.SPARSE && !block.equals(lastWhole)) {
        forget(other -> other.equals(lastWhole)); // its producer may have let go of it
        lastWhole = block;
      }
      schemas.put(name, schema);
    }
    return schema;
  }
}
