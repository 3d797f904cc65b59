package org.questdbsf.metadata;

import java.util.List;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.StandIns;

/**
 * Keeps a table's {@link Partitioning} in one row beside its {@link RecordedTypes}. Without that
 * row, a dynamic overwrite would delete too much. So a failure here is an error, and not a warning.
 */
public final class RecordedPartitioning {
  /**
   * The row's {@code column_name}, which no column has. Its {@code column_type} has the entries.
   */
  static final String KEY = "...";

  private static final RecordedType TYPE = new RecordedType("PARTITIONED_BY", "UTC");

  private RecordedPartitioning() {}

  /**
   * What is recorded, as far as this user can see it, and even if a rebase has left it in doubt.
   */
  public static Partitioning of(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    return find(new RecordedEntries(sql, host), table, /* patient= */ false)
        .map(RecordedPartitioning::parse)
        .orElse(Partitioning.NONE);
  }

  /**
   * As {@link #of}, for a table that a read has just looked up. That usually saves all requests.
   */
  public static Partitioning asLookedUp(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    Optional<List<RecordedEntry>> known = TableCache.of(sql, host).recordOf(table);
    return known.isEmpty()
        ? of(sql, host, table)
        : among(known.get()).map(RecordedPartitioning::parse).orElse(Partitioning.NONE);
  }

  /**
   * As {@link #of}, for a write that deletes rows by it.
   *
   * @throws SfException if the record is in doubt, is suspended, or is denied to this user
   */
  public static Partitioning certain(SqlOverHttp sql, Endpoint host, TableDescription table)
      throws SqlFailure, InterruptedException {
    Optional<RecordedEntry> entry =
        find(new RecordedEntries(sql, host), table, /* patient= */ true);
    if (entry.isPresent()) {
      entry.get().type().orThrow();
      return parse(entry.get());
    }
    try {
      if (table.besideRecord()) {
        UnionQuery.run(sql, host, RecordedEntries.question(List.of(table.id())));
      }
    } catch (SqlFailure e) {
      if (e.isDenied()) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            "a dynamic overwrite of table '%s' needs its partition columns from table %s, which this user may not read; %s."
                .formatted(StandIns.shown(table.name()), RecordedTypes.TABLE, RecordedTypes.GRANT),
            e);
      } else if (!e.isTableMissing()) {
        throw e;
      }
    }
    return Partitioning.NONE;
  }

  /** Replaces what is recorded. {@link Partitioning#NONE} forgets it. */
  public static void record(
      ServerTables server, TableDescription table, Partitioning partitioning) {
    server.run((sql, host) -> {
      new RecordedEntries(sql, host).put(table, table.name(), List.of(entry(partitioning)), true);
      return null;
    });
  }

  /** The row that follows the renaming of a column; empty if that is no partition column. */
  static Optional<RecordedEntry> renamed(List<RecordedEntry> all, String from, String to) {
    return among(all)
        .filter(entry -> entry.type().fault() == null)
        .map(RecordedPartitioning::parse)
        .filter(old -> !old.renamed(from, to).equals(old))
        .map(old -> entry(old.renamed(from, to)));
  }

  private static Optional<RecordedEntry> find(
      RecordedEntries entries, TableDescription table, boolean patient)
      throws SqlFailure, InterruptedException {
    return table.besideRecord()
        ? among(new RecordedRebase(entries, table).read(patient))
        : Optional.empty();
  }

  private static Optional<RecordedEntry> among(List<RecordedEntry> all) {
    return all.stream().filter(entry -> entry.column().equals(KEY)).findAny();
  }

  static RecordedEntry entry(Partitioning partitioning) {
    return partitioning.entries().isEmpty()
        ? new RecordedEntry(KEY, "NONE", null)
        : new RecordedEntry(KEY, String.join(",", partitioning.entries()), TYPE);
  }

  private static Partitioning parse(RecordedEntry entry) {
    return new Partitioning(List.of(entry.columnType().split(",")));
  }
}
