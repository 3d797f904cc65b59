package org.questdbsf.table;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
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
  static final String DEFAULT_TIMESTAMP = "timestamp";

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
      if (Names.fold(column.name()).equals(DEFAULT_TIMESTAMP)) {
        String problem =
            ("%s, and the rows have an ordinary column '%s'. If the server creates the table, it"
                 + " uses that name for the designated timestamp, and the duplicate makes the table"
                 + " unreadable. Rename the column, make it the designated timestamp, or create the"
                 + " table first with another name for its designated timestamp")
                .formatted(state, column.name());
        throw AdmissionDenied.of(
            true, ErrorCode.TABLE_MISMATCH, endpoint, spec.table(), problem, null);
      }
    }
  }

  static void verify(Endpoint endpoint, TableSpec spec, TableFacts facts) throws AdmissionDenied {
    List<String> problems = new ArrayList<>();
    if (facts.view() != null) {
      problems.add("it is " + facts.view() + ", which is read-only; specify a table");
    } else {
      if (!facts.walEnabled()) {
        problems.add(
            "it is not a WAL table, which QWP requires; if it is partitioned, run ALTER TABLE … SET"
                + " TYPE WAL and restart the server, otherwise recreate it with TIMESTAMP(column)"
                + " PARTITION BY … WAL");
      }
      designated(spec, facts, problems);
      columns(spec, facts, problems);
      keys(spec, facts, problems);
    }
    if (!problems.isEmpty()) {
      String problem = "is incompatible: " + String.join("; ", problems);
      throw AdmissionDenied.of(
          true, ErrorCode.TABLE_MISMATCH, endpoint, facts.table(), problem, null);
    }
  }

  private static void designated(TableSpec spec, TableFacts facts, List<String> problems) {
    String name = facts.designated().orElse(null);
    if (name == null) {
      problems.add("it has no designated timestamp; create it with TIMESTAMP(column)");
    } else if (spec.designatedType() == QwpType.TIMESTAMP_NANOS
        && !facts.columns().get(name).equals("TIMESTAMP_NS")) {
      problems.add(
          ("its designated timestamp '%s' is %s and the rows carry TIMESTAMP_NS, which would"
                  + " lose digits; send microseconds")
              .formatted(name, facts.columns().get(name)));
    }
  }

  private static void columns(TableSpec spec, TableFacts facts, List<String> problems) {
    Map<String, String> types = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    types.putAll(facts.columns());
    for (TableSpec.Column column : spec.columns()) {
      String tableType = types.get(column.name());
      if (column.name().equalsIgnoreCase(facts.designated().orElse(null))) {
        problems.add(
            ("column '%s' is its designated timestamp but an ordinary column in the rows; make it"
                    + " the timestamp")
                .formatted(column.name()));
      } else if (tableType != null && !TableTypes.fits(column, tableType)) {
        problems.add(
            ("column '%s' is %s and the rows carry %s; change one of them (column_types, a"
                    + " cast, or ALTER TABLE)")
                .formatted(column.name(), tableType, column.sqlType()));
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
          "it has no dedup keys and require_dedup is on; run ALTER TABLE … DEDUP ENABLE UPSERT"
              + " KEYS(…) or remove the option");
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
    names.forEach(name -> lower.add(Names.fold(name)));
    return lower;
  }
}
