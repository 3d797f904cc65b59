package org.questdbsf.admission;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;

/** Compares a table with its requirements. Every mismatch is terminal, because it will persist. */
public final class TableCompatibility {
  /** The name of the designated timestamp in a server-created table. */
  static final String DEFAULT_TIMESTAMP = "timestamp";

  private TableCompatibility() {}

  /** If the server creates a table with two such columns, all its rows are lost. */
  static String secondTimestamp(String column) {
    return ("it does not exist or cannot be checked, and the rows have an ordinary column '%s'. If"
            + " the server creates the table, it uses that name for the designated timestamp,"
            + " and the duplicate makes the table unreadable. Rename the column, make it the"
            + " designated timestamp, or create the table first with another name for its"
            + " designated timestamp")
        .formatted(column);
  }

  /** Why no row at all can be written to a table. */
  static List<String> unwritable(TableDescription facts) {
    if (facts.kind() != TableDescription.Kind.TABLE) {
      String view = facts.kind().name().toLowerCase(Locale.ROOT).replace('_', ' ');
      boolean known = "VML".contains(facts.type());
      String what = known ? "a " + view : "an object of type " + facts.type();
      return List.of("it is " + what + ", which is read-only; specify a table");
    }
    List<String> problems = new ArrayList<>();
    if (!facts.walEnabled()) {
      problems.add(
          "it is not a WAL table, which QWP requires; if it is partitioned, run ALTER TABLE … SET"
              + " TYPE WAL and restart the server, otherwise recreate it with TIMESTAMP(column)"
              + " PARTITION BY … WAL");
    }
    if (facts.designated().isEmpty()) {
      problems.add("it has no designated timestamp; create it with TIMESTAMP(column)");
    }
    return problems;
  }

  /**
   * Checks what the spec asks of the table itself. A plain sender asks nothing: its frames are
   * checked one by one, so that a wrong table does not stop the others.
   */
  static void verify(Endpoint endpoint, TableSpec spec, TableDescription facts)
      throws AdmissionDenied {
    if (spec.onMissing() != TableSpec.OnMissingTable.BY_SERVER) {
      List<String> problems = new ArrayList<>(unwritable(facts));
      if (facts.kind() == TableDescription.Kind.TABLE) {
        keys(spec, facts, problems);
      }
      refuse(endpoint, facts.name(), problems);
    }
  }

  /** Refuses a table whose TTL has an unknown unit, because it may discard any row unnoticed. */
  static void verifyTtl(Endpoint endpoint, TableDescription facts) throws AdmissionDenied {
    try {
      facts.ttlUnit();
    } catch (SfException e) {
      refuse(endpoint, facts.name(), List.of(e.detail().replaceFirst("\\.$", "")));
    }
  }

  /** Refuses DEDUP SKIP KEYS where a later row must replace an earlier one. */
  static void verifyUpserts(
      SqlOverHttp sql, Endpoint endpoint, TableSpec spec, TableDescription facts)
      throws AdmissionDenied, InterruptedException {
    try {
      if ((spec.requireUpsert() || !spec.updateKeys().isEmpty())
          && TableCache.of(sql, endpoint).release().maySkipKeys()
          && ServerTables.skipsKeys(ServerTables.definition(sql, endpoint, facts.name()))) {
        String problem =
            "it has DEDUP SKIP KEYS, which keep the first row of a key, but update mode and"
                + " version_column need the last, as exactly_once does; run ALTER TABLE %s DEDUP"
                + " ENABLE %s";
        refuse(
            endpoint,
            facts.name(),
            List.of(
                problem.formatted(
                    Sql.identifier(StandIns.shown(facts.name())),
                    TableDdl.upsertKeys(facts.dedupKeys()))));
      }
    } catch (SqlFailure e) {
      throw TableCheck.retry(endpoint, spec, e);
    }
  }

  /**
   * Refuses, at the start of a write, rows of which the table would take none.
   *
   * @param facts null if the server is to create the table, or SQL cannot tell
   */
  public static void verifyRows(Endpoint endpoint, TableSpec spec, TableDescription facts)
      throws AdmissionDenied {
    if (facts != null && spec.updateKeys().contains(TableSpec.ROW_ID)) {
      verify(endpoint, spec, facts); // names the whole cure if the table lacks the column of ids
    }
    refuse(endpoint, spec.table(), new SchemaMatch(spec, TableState.of(facts, null)).problems());
    if (facts != null && !spec.dedupKeys().isEmpty()) {
      verify(endpoint, spec, facts); // a preview makes its other checks without these keys
    }
  }

  private static void refuse(Endpoint endpoint, String table, List<String> problems)
      throws AdmissionDenied {
    if (!problems.isEmpty()) {
      String problem = "is incompatible: " + String.join("; ", problems);
      throw AdmissionDenied.of(true, ErrorCode.TABLE_MISMATCH, endpoint, table, problem, null);
    }
  }

  private static void keys(TableSpec spec, TableDescription facts, List<String> problems) {
    if (spec.hasConstantTime() && !HiddenTime.isConstantIn(facts)) {
      problems.add(ownTimestamp(facts));
    } else if (spec.updateKeys().contains(TableSpec.ROW_ID)) {
      rowIdKey(facts, problems);
    } else if (!spec.updateKeys().isEmpty() && !sameNames(spec.updateKeys(), facts.dedupKeys())) {
      // Without one of its keys, the table would merge rows that differ only in that key.
      boolean keepsKeys = lower(spec.updateKeys()).containsAll(lower(facts.dedupKeys()));
      problems.add(
          "its dedup keys are %s and update_keys are %s; make them equal: correct update_keys, or %s"
              .formatted(
                  names(facts.dedupKeys()),
                  names(spec.updateKeys()),
                  keepsKeys
                      ? "run " + enableKeys(facts.name(), spec.updateKeys())
                      : "use a new table, because other keys would merge rows of this one"));
    } else if (spec.declaresKeys() && !spec.isPlain()) {
      DeclaredKeys.problem(spec, facts).ifPresent(problems::add);
    } else if (spec.requireDedup() && facts.dedupKeys().isEmpty()) {
      problems.add(
          "it has no dedup keys and require_dedup is on; run ALTER TABLE … DEDUP ENABLE UPSERT"
              + " KEYS(…) or remove the option");
    }
  }

  /** Why rows with the hidden constant do not fit a table that lacks it. */
  public static String ownTimestamp(TableDescription facts) {
    return ("it has the designated timestamp '%s', but the write has timestamp=none. To keep one"
            + " row for each key, write to a new table")
        .formatted(facts.designated().orElse(""));
  }

  private static void rowIdKey(TableDescription facts, List<String> problems) {
    List<String> wanted = List.of(facts.designated().orElse(DEFAULT_TIMESTAMP), TableSpec.ROW_ID);
    if (sameNames(wanted, facts.dedupKeys())) {
      return;
    }
    problems.add(
        "exactly_once=on needs the dedup keys %s, and it has %s. %s"
            .formatted(
                String.join(", ", wanted),
                names(facts.dedupKeys()),
                facts.dedupKeys().isEmpty()
                    ? "To change it, " + rowIdCure(facts.name(), wanted.get(0))
                    : "If its keys identify each row, remove exactly_once; otherwise use a new"
                        + " table"));
  }

  /** How to prepare an existing table for {@code exactly_once}, and what follows from that. */
  private static String rowIdCure(String table, String designated) {
    return ("run ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s UUID, and then %s. From then on, every"
            + " writer of the table needs exactly_once=on: this sink rejects writes without it,"
            + " and the rows of other clients replace each other if their timestamps are equal."
            + " If the table has other writers, use a new table")
        .formatted(
            Sql.identifier(StandIns.shown(table)),
            TableSpec.ROW_ID,
            enableKeys(table, List.of(designated, TableSpec.ROW_ID)));
  }

  /** The statement that gives a table these keys, among which is its designated timestamp. */
  public static String enableKeys(String table, Collection<String> keys) {
    return "ALTER TABLE %s DEDUP ENABLE %s"
        .formatted(Sql.identifier(StandIns.shown(table)), TableDdl.upsertKeys(keys));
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
