package org.questdbsf.metadata;

/**
 * A table as {@link RecordedTypes} tells it from all others.
 *
 * @param name as the server spells it
 * @param mayHaveEntries false if the server was seen to have no record at all
 */
public record RecordedTable(
    String name, long id, String directory, boolean walEnabled, boolean mayHaveEntries) {

  /** The table of an entry that {@link TableEntry#find} gave. */
  public static RecordedTable of(TableEntry entry) {
    return new RecordedTable(
        entry.name(),
        entry.value("id") instanceof Long id ? id : 0,
        String.valueOf(entry.value("directoryName")),
        entry.walEnabled(),
        entry.isBesideRecord());
  }

  /** Returns a copy for a time at which the server may have gained a record. */
  public RecordedTable withRecord() {
    return new RecordedTable(name, id, directory, walEnabled, true);
  }

  static RecordedTable of(TableDescription table) {
    return new RecordedTable(table.name(), table.id(), table.directory(), table.walEnabled(), true);
  }
}
