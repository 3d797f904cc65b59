package org.questdbsf.sender;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.questdbsf.admission.TableSpec.Origin;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.CellHash;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.RowValidator.Rows;

/**
 * Finds the upserts that would erase a value of one of a table's {@link RecentRows}. It keeps only
 * single rows, and their first 64 columns. Whole blocks are not kept, because hashing would slow
 * them. Producer's thread only.
 */
final class OwnValues {
  private final RecentRows recent;
  private final long seed;
  private final List<String> names = new ArrayList<>(); // folded, by their bits
  private long everGiven;
  private long newestMicros = Long.MIN_VALUE;

  // Valid for one block's columns.
  private int[] keys; // their places in the block, or -1
  private long[] bits; // for each of its columns; 0 for a key
  private long inBlock;

  OwnValues(RecentRows recent) {
    this.recent = recent;
    this.seed = recent.newSeed();
  }

  /** Call it whenever the block, its columns or the table's description changes. */
  void prepare(TableBlock block, TableDescription table) {
    List<String> columns = block.columns().stream().map(one -> Names.fold(one.name())).toList();
    List<String> others =
        table.dedupKeys().stream()
            .filter(key -> !key.equalsIgnoreCase(table.designated().orElse(null)))
            .map(Names::fold)
            .toList();
    keys = others.stream().mapToInt(columns::indexOf).toArray();
    bits = columns.stream().mapToLong(name -> others.contains(name) ? 0 : bitOf(name)).toArray();
    inBlock = Arrays.stream(bits).reduce(0, (all, bit) -> all | bit);
  }

  private long bitOf(String name) {
    if (names.size() < Long.SIZE && !names.contains(name)) {
      names.add(name);
    }
    int bit = names.indexOf(name);
    return bit < 0 ? 0 : 1L << bit;
  }

  /** The folded name of a column whose value one of these rows would erase, or null. */
  String erasedBy(Rows rows) {
    TableBlock block = rows.block();
    if (everGiven == 0 || block.designatedType() == null) {
      return null;
    }
    long lacked = everGiven & ~(rows.origin() == Origin.SPARSE ? given(rows) : inBlock);
    if (lacked == 0 || block.oldestMicros(rows.from(), rows.to()) > newestMicros) {
      return null;
    }
    for (int row = rows.from(); row < rows.to(); row++) {
      long erased = recent.columnsOf(hash(block, row)) & lacked;
      for (; erased != 0; erased &= erased - 1) {
        String name = names.get(Long.numberOfTrailingZeros(erased));
        if (!rows.nulls().contains(name)) {
          return name;
        }
      }
    }
    return null;
  }

  /** Notes a single row that the sender has accepted. */
  void add(Rows row) {
    long micros = row.block().newestMicros(row.from(), row.to());
    if (micros != Long.MIN_VALUE) { // otherwise it gets the server's time, and replaces no row
      long given = given(row);
      everGiven |= given;
      newestMicros = Math.max(newestMicros, micros);
      recent.add(hash(row.block(), row.from()), given);
    }
  }

  private long given(Rows row) {
    if (row.fillAllColumns()) {
      return inBlock;
    }
    List<ColumnBuffer> columns = row.block().columns();
    long given = 0;
    for (int i = 0; i < bits.length; i++) {
      given |= columns.get(i).hasValue(row.from()) ? bits[i] : 0;
    }
    return given;
  }

  private long hash(TableBlock block, int row) {
    long hash = CellHash.add(seed, block.designated(block.designatedType()), row);
    for (int key : keys) {
      hash = CellHash.add(hash, key < 0 ? null : block.columns().get(key), row);
    }
    return hash;
  }
}
