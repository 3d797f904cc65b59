package org.questdbsf.deadletter;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.deadletter.KeyedTable.Row;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Finds the rows of dead-letter records that would replace a different stored row. Without {@code
 * --replace} they stay in the queue, because only the user knows which row is newer.
 *
 * <p>A row passes if no stored row has its deduplication keys, or if that row has the same values.
 * The records of a replay have an order, so a row may also replace one of the {@link OwnRows}. A
 * row that was stored already does not become one of those: the source may have written it after
 * all records of the queue.
 *
 * <p>An instance waits once for each table's WAL, so it serves one batch, before any of it is sent.
 * Blocking, and not thread-safe.
 */
public final class Replacements {
  private static final String IF_NEWER = "If the stored row is newer, delete the record.";
  private static final String IF_ALL_NEWER =
      "If all those stored rows are newer, delete the record; `questdb-sf dlq show` prints its"
          + " rows.";
  private static final String IF_NEWER_AMONG_OTHERS =
      "If the stored row is newer, remove only that row, because the record has others: its place"
          + " from positions under json, or the row from the message if there are no positions.";
  private static final String IF_CORRECTION =
      "If the record is the correction, repeat the replay with --replace (replace=True in Python).";

  /** A table with {@code timestamp=none} is scanned whole. */
  private static final int QUERY_MILLIS = 60_000;

  /** A row of a record that differs from the stored row in a column. */
  public record Conflict(String table, String keys, String column) {
    /** Why a record that has no other row stays. */
    String reason() {
      return because("the record", IF_NEWER);
    }

    /** Why a JSON message with further unsent rows stays. */
    String reasonOfMessage() {
      return because("a row of the record", IF_NEWER_AMONG_OTHERS);
    }

    /** Why so many rows of a frame stay, of which this is the first. */
    public String reasonOfFrame(int rows) {
      return rows == 1
          ? reason()
          : because(
              "the record has %s rows that differ from stored rows. The first".formatted(rows),
              IF_ALL_NEWER);
    }

    private String because(String subject, String ifNewer) {
      return Escaping.message(
          "%s would replace the row of table '%s' with %s, which differs in column '%s'. %s %s"
              .formatted(subject, table, keys, column, ifNewer, IF_CORRECTION));
    }
  }

  private record Target(KeyedTable table, SchemaMatch match) {}

  private final ConnectSettings servers;
  private final SqlOverHttp sql;
  private final OwnRows own;
  private final Map<String, Optional<Target>> targets = new HashMap<>();
  private final Map<String, SfException> failures = new HashMap<>();

  /** Asks nothing yet. All batches of a replay share {@code own}. */
  public Replacements(ConnectSettings servers, OwnRows own) {
    this.servers = servers;
    this.sql = new SqlOverHttp(servers);
    this.own = own;
  }

  /**
   * Returns the conflicts of a frame by row. Leaves out the rows that do not fit the table, which
   * the send loop rejects.
   *
   * @param spec as the send loop gets it, so that both convert the values alike
   * @throws SfException if the rows cannot be compared, and so must all stay
   */
  public SortedMap<Integer, Conflict> in(StoredFrame frame, TableSpec spec)
      throws InterruptedException {
    SortedMap<Integer, Conflict> conflicts = new TreeMap<>();
    Target target = target(spec).orElse(null);
    if (target == null) {
      return conflicts;
    }
    Optional<ConvertedFrame> converted = target.match.convert(frame);
    BitSet unfit = converted.map(ConvertedFrame::refused).orElseGet(BitSet::new);
    int[] fitting = IntStream.range(0, frame.rows()).filter(row -> !unfit.get(row)).toArray();
    if (fitting.length == 0) {
      return conflicts;
    }
    StoredFrame sent =
        converted
            .map(rows -> StoredFrame.selfContained(rows.messages(Integer.MAX_VALUE).get(0)))
            .orElse(frame);
    for (int from = 0; from < fitting.length; from += KeyedTable.ROWS_PER_QUERY) {
      int to = Math.min(fitting.length, from + KeyedTable.ROWS_PER_QUERY);
      List<Row> rows = target.table.rowsOf(sent, from, to);
      Map<List<Object>, List<Row>> stored = storedLike(rows, target.table, spec);
      for (int i = 0; i < rows.size(); i++) {
        int row = fitting[from + i];
        judge(rows.get(i), stored.get(rows.get(i).keys()), target.table)
            .ifPresent(conflict -> conflicts.put(row, conflict));
      }
    }
    return conflicts;
  }

  private Optional<Conflict> judge(Row row, List<Row> stored, KeyedTable table) {
    TableDescription described = table.description();
    List<Row> foreign = stored.stream().filter(one -> !own.has(described, one.values())).toList();
    if (foreign.isEmpty()) {
      own.add(described, row.values());
    }
    return foreign.stream()
        .flatMap(one -> table.difference(row, one).stream())
        .findFirst()
        .map(column -> new Conflict(described.name(), table.shownKeys(row), column));
  }

  /**
   * Checks a table of a frame that is no {@link StoredFrame}.
   *
   * @throws SfException if its rows may replace stored rows
   */
  public void checkUnreadable(TableSpec spec) throws InterruptedException {
    if (target(spec).isPresent()) {
      throw notCompared(spec, "another client has encoded the frame", "");
    }
  }

  private Map<List<Object>, List<Row>> storedLike(List<Row> rows, KeyedTable table, TableSpec spec)
      throws InterruptedException {
    try {
      return table.storedLike(rows);
    } catch (SqlFailure e) {
      SfException failure = failed(spec, e.describe());
      if (e.isUnanswered()) {
        failures.put(spec.table(), failure); // or each further frame would wait for a timeout
      }
      throw failure;
    } catch (SfException e) {
      throw failed(spec, e.detail());
    }
  }

  /** Empty if no row of the table is ever replaced. */
  private Optional<Target> target(TableSpec spec) throws InterruptedException {
    String name = spec.table();
    if (!targets.containsKey(name) && !failures.containsKey(name)) {
      try {
        targets.put(name, open(spec, primary()));
      } catch (SqlFailure e) {
        failures.put(name, failed(spec, e.describe()));
      } catch (AdmissionDenied e) {
        failures.put(name, failed(spec, e.error().detail()));
      } catch (SfException e) {
        failures.put(name, failed(spec, e.detail()));
      }
    }
    if (failures.containsKey(name)) {
      throw failures.get(name);
    }
    return targets.get(name);
  }

  /** A replica may lack the newest rows. */
  private Endpoint primary() throws InterruptedException {
    if (servers.endpoints().size() == 1) {
      return servers.endpoints().get(0);
    }
    ServerProbe probe = new ServerProbe(servers);
    return probe
        .reach()
        .orElseThrow(() -> new SfException(ErrorCode.CONNECT_FAILED, probe.failures().describe()));
  }

  private Optional<Target> open(TableSpec spec, Endpoint host)
      throws SqlFailure, AdmissionDenied, InterruptedException {
    TableDescription before = lookUp(spec, host).table();
    if (before.dedupKeys().isEmpty() || new StoredValues(sql, host, before).skipsRepeatedKeys()) {
      return Optional.empty();
    }
    ServerTables.awaitApplied(sql, host, before.name(), ServerTables.TIMEOUT_MILLIS);
    return Optional.of(lookUp(spec, host)) // the WAL may have changed columns or keys
        .filter(state -> !state.table().dedupKeys().isEmpty())
        .map(state ->
            new Target(
                new KeyedTable(sql.answeredWithin(QUERY_MILLIS), host, state.table()),
                new SchemaMatch(spec, state)));
  }

  private TableState lookUp(TableSpec spec, Endpoint host)
      throws AdmissionDenied, InterruptedException {
    TableCheck check = new TableCheck(sql);
    check.require(spec);
    check.admit(host);
    if (check.facts(spec.table()).isEmpty()) {
      throw new SfException(ErrorCode.TABLE_MISSING, "SQL does not show the table");
    }
    // This lookup does not ask which partitions are writable, so all old rows would count as unfit.
    return check.known().get(spec.table()).with(ReadOnlyPartitions.NONE);
  }

  private static SfException failed(TableSpec spec, String cause) {
    return notCompared(spec, cause, " Repeat the replay when that is fixed.");
  }

  private static SfException notCompared(TableSpec spec, String cause, String fix) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("the record cannot be compared with the stored rows of table '%s': %s.%s To let it replace"
                + " any row with its keys, add --replace (replace=True in Python).")
            .formatted(spec.table(), cause.replaceFirst("\\.$", ""), fix));
  }
}
