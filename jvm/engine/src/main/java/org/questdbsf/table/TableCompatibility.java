package org.questdbsf.table;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;

/** Compares a table with its requirements. Every mismatch is terminal, because it will persist. */
final class TableCompatibility {
  /** The name of the designated timestamp in a server-created table. */
  private static final String SERVERS_TIMESTAMP = "timestamp";

  private TableCompatibility() {}

  /**
   * Refuses an ordinary column with the server's default name for the designated timestamp. If the
   * server creates a table with both, the table is unreadable and all its rows are lost.
   *
   * @param state why the server may have to create the table
   */
  static void refuseSecondTimestamp(Endpoint endpoint, TableSpec spec, String state)
      throws AdmissionDenied {
    for (TableSpec.Column column : spec.columns()) {
      if (Names.fold(column.name()).equals(SERVERS_TIMESTAMP)) {
        throw AdmissionDenied.of(
            true,
            ErrorCode.TABLE_MISMATCH,
            spec.table(),
            ("table '%s' on %s %s, and the rows have an ordinary column '%s': where the server"
                 + " makes the table, it gives that name to the designated timestamp, and a table"
                 + " with two columns of one name cannot be read. Rename the column, or give it as"
                 + " the designated timestamp, or create the table first, with a designated"
                 + " timestamp of another name.")
                .formatted(spec.table(), endpoint, state, column.name()),
            null);
      }
    }
  }

  static void verify(Endpoint endpoint, TableSpec spec, TableFacts facts, TableLookup.Found found)
      throws AdmissionDenied {
    List<String> problems = new ArrayList<>();
    if (found.view() != null) {
      problems.add("it is " + found.view() + ", which takes no rows; name a table");
    } else {
      wal(found, problems);
      designated(spec, found, problems);
      columns(spec, facts, found, problems);
      keys(spec, facts, problems);
    }
    if (!problems.isEmpty()) {
      throw AdmissionDenied.of(
          true,
          ErrorCode.TABLE_MISMATCH,
          facts.table(),
          "table '%s' on %s does not fit: %s."
              .formatted(facts.table(), endpoint, String.join("; ", problems)),
          null);
    }
  }

  private static void wal(TableLookup.Found found, List<String> problems) {
    if (!found.walEnabled()) {
      problems.add(
          "it is no WAL table, and only those take rows this way; ALTER TABLE … SET TYPE WAL and a"
              + " restart of the server make it one if it has partitions, else create it with"
              + " TIMESTAMP(column) PARTITION BY … WAL");
    }
  }

  private static void designated(TableSpec spec, TableLookup.Found found, List<String> problems) {
    if (found.designated() == null) {
      problems.add("it has no designated timestamp; create it with TIMESTAMP(column)");
    } else if (spec.designatedType() == QwpType.TIMESTAMP_NANOS
        && !found.designatedType().equals("TIMESTAMP_NS")) {
      problems.add(
          ("its designated timestamp '%s' is %s and the rows carry TIMESTAMP_NS, which would"
                  + " lose digits; send microseconds")
              .formatted(found.designated(), found.designatedType()));
    }
  }

  private static void columns(
      TableSpec spec, TableFacts facts, TableLookup.Found found, List<String> problems) {
    Map<String, String> types = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    types.putAll(facts.columns());
    for (TableSpec.Column column : spec.columns()) {
      String there = types.get(column.name());
      if (column.name().equalsIgnoreCase(found.designated())) {
        problems.add(
            ("column '%s' is its designated timestamp and the rows carry it as an ordinary"
                    + " one; name it as the timestamp")
                .formatted(column.name()));
      } else if (there != null && !TableTypes.fits(column, there)) {
        problems.add(
            ("column '%s' is %s and the rows carry %s; change one of them (column_types, a"
                    + " cast, or ALTER TABLE)")
                .formatted(column.name(), there, column.sqlType()));
      }
    }
  }

  private static void keys(TableSpec spec, TableFacts facts, List<String> problems) {
    if (!spec.updateKeys().isEmpty() && !sameNames(spec.updateKeys(), facts.dedupKeys())) {
      problems.add(
          ("its dedup keys are %s and update_keys are %s; make them equal (ALTER TABLE … DEDUP"
                  + " ENABLE UPSERT KEYS(…))")
              .formatted(names(facts.dedupKeys()), names(spec.updateKeys())));
    } else if (spec.requireDedup() && facts.dedupKeys().isEmpty()) {
      problems.add(
          "it has no dedup keys and require_dedup is on; ALTER TABLE … DEDUP ENABLE UPSERT KEYS(…)"
              + " or drop the option");
    }
  }

  static boolean sameNames(Collection<String> a, Collection<String> b) {
    return lower(a).equals(lower(b));
  }

  private static String names(List<String> names) {
    return names.isEmpty() ? "none" : String.join(", ", lower(names));
  }

  private static Set<String> lower(Collection<String> names) {
    Set<String> lower = new TreeSet<>();
    names.forEach(name -> lower.add(name.toLowerCase(Locale.ROOT)));
    return lower;
  }
}
