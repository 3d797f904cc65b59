package org.questdbsf.metadata;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * What is recorded of a table beside its columns' types. It travels with those types, under names
 * that no column has, so that whoever creates the table records it, also from a slot.
 *
 * @param partitioning the entries of a {@link Partitioning}
 * @param isTimeGuessed whether the connector has chosen the designated timestamp
 */
public record TableNotes(List<String> partitioning, boolean isTimeGuessed) implements Serializable {
  public static final TableNotes NONE = new TableNotes(List.of(), false);

  /** Returns these types with the notes. */
  public Map<String, RecordedType> addedTo(Map<String, RecordedType> types) {
    Map<String, RecordedType> all = new LinkedHashMap<>(types);
    if (!partitioning.isEmpty()) {
      all.put(
          RecordedPartitioning.KEY,
          new RecordedType("PARTITIONED_BY", String.join(",", partitioning)));
    }
    if (isTimeGuessed) {
      all.put(RecordedEntry.GUESS.column(), RecordedEntry.GUESS.type());
    }
    return all;
  }

  /** The inverse of {@link #addedTo}. */
  public static TableNotes among(Map<String, RecordedType> types) {
    RecordedType columns = types.get(RecordedPartitioning.KEY);
    return new TableNotes(
        columns == null ? List.of() : List.of(columns.zone().split(",")),
        types.containsKey(RecordedEntry.GUESS.column()));
  }

  /**
   * Records them. Every sender records the partitioning of an empty table that has none, because
   * its rows must not overtake the record of the sender that has created the table.
   */
  public void record(SqlOverHttp sql, Endpoint host, TableDescription table, boolean created)
      throws SqlFailure, InterruptedException {
    List<RecordedEntry> entries = new ArrayList<>();
    if (!partitioning.isEmpty()
        && RecordedPartitioning.of(sql, host, table).entries().isEmpty()
        && (created || !new StoredValues(sql, host, table).mayHaveRows())) {
      entries.add(RecordedPartitioning.entry(new Partitioning(partitioning)));
    }
    if (created && isTimeGuessed) {
      entries.add(RecordedEntry.GUESS);
    }
    try {
      new RecordedEntries(sql, host).put(table, table.name(), entries, /* isNew= */ true);
    } catch (SqlFailure e) {
      if (!e.isPermanent() || !partitioning.isEmpty()) { // a guess without a record deletes no row
        throw e;
      }
    }
  }
}
