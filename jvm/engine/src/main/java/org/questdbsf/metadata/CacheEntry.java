package org.questdbsf.metadata;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.metadata.Sql.literal;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Clock;

/** The answers of a server about one name. Times are clock nanoseconds. Guarded by its cache. */
final class CacheEntry {
  /** A checksum of each table's columns, which is far shorter than their list. */
  static final String CHECKSUMS =
      "table_name,sum(concat('0x',left(sha256(concat(column_name,':',data_type)),12))::long256::long)::string,false"
          + " FROM information_schema.questdb_columns()";

  private static final int CHECKSUM_BYTES = 6;

  /** Listing this many partitions takes a server a few milliseconds. */
  private static final int FEW_PARTITIONS = 48;

  /** What takes a question for each table, and for how many seconds an answer serves at most. */
  enum Detail {
    COLUMNS(60),
    /** The last change of columns in its log. */
    CHANGE(0),
    RECORD(300),
    /** The start of its log, which may be that of a rebase. */
    SEEDS(Integer.MAX_VALUE),
    /** The last recorded table that had its name. */
    NAMESAKE(Integer.MAX_VALUE),
    NEWEST_TIME(300),
    FIRST_PARTITIONS(300),
    ALL_PARTITIONS(300);

    /** Only old rows need these. */
    static final Set<Detail> OF_OLD_ROWS = Set.of(NEWEST_TIME, FIRST_PARTITIONS, ALL_PARTITIONS);

    final long maxAgeNanos;

    Detail(int seconds) {
      maxAgeNanos = TimeUnit.SECONDS.toNanos(seconds);
    }
  }

  /**
   * The answer to a statement that began at a time.
   *
   * @param behind whether what was asked had changes in its log
   * @param failure why it was refused, or null
   */
  record Answer(List<Row> rows, long at, boolean behind, SqlFailure failure) {}

  final String name; // in lower case
  final Map<Detail, Answer> answers = new EnumMap<>(Detail.class);
  TableEntry entry; // null if it is missing, or not listed yet
  TableDescription listed; // the entry without columns
  TableLog log;
  long listedAt;
  long columnsAt; // when their names and types were last seen
  long usedAt;
  boolean missing;
  String prefixed; // a question about a prefix, which joins a write's listing; null for none
  Long noPrefixedAt; // when no table had the prefix that was asked about; null if never with this
  // name
  ViewCensus views; // as of the last listing that asked about a prefix; null if there was none
  long viewsAt;
  private String checksum;
  private TableState state = TableState.MISSING;
  private boolean changed;
  private long horizon; // of the state
  private final long never;

  CacheEntry(String name, long never) {
    this.name = name;
    this.never = never;
    listedAt = columnsAt = usedAt = never;
    log = new TableLog(never);
  }

  /** Takes the table's row of a listing; null if it has none. */
  void listed(TableEntry now, long at) {
    if (!Objects.equals(entry, now)) {
      answers.clear();
      if (entry == null || now == null || !entry.identity().equals(now.identity())) {
        log = new TableLog(never);
      }
      changed = true;
      entry = now;
      listed = now == null ? null : now.describe(List.of(), false);
    }
    missing = now == null;
    listedAt = at;
  }

  void viewsCounted(ViewCensus census, long at) {
    views = census;
    viewsAt = at;
  }

  /** Keeps the columns if they still have this checksum, and says whether they have. */
  boolean compare(String seen, long at) {
    if (checksum == null && answers.containsKey(Detail.COLUMNS)) {
      checksum = Long.toString(rows(Detail.COLUMNS).stream().mapToLong(CacheEntry::hash).sum());
    }
    if (seen.equals(checksum)) {
      columnsAt = at;
    }
    return seen.equals(checksum);
  }

  private static long hash(Row column) {
    return hash(column.name() + ":" + column.value());
  }

  static long hash(String of) {
    try {
      byte[] text = of.getBytes(StandardCharsets.UTF_8);
      return new BigInteger(1, MessageDigest.getInstance("SHA-256").digest(text), 0, CHECKSUM_BYTES)
          .longValue();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }

  /** The question for a detail, or null where one question serves many tables. */
  String question(Detail detail) {
    String table = literal(entry == null ? name : entry.name());
    return switch (detail) {
      case COLUMNS -> "\"column\",type,upsertKey FROM table_columns(" + table + ")";
      case FIRST_PARTITIONS ->
          "name,null,readOnly FROM(table_partitions(%s)LIMIT %s)".formatted(table, FEW_PARTITIONS);
      case ALL_PARTITIONS ->
          "name,null,readOnly FROM table_partitions(" + table + ") WHERE readOnly";
      case NEWEST_TIME ->
          "max(%s)::long::string,null,false FROM %s"
              .formatted(identifier(listed.designated().orElseThrow()), identifier(entry.name()));
      case CHANGE -> log.changes(listed);
      case RECORD -> entry == null ? RecordedEntries.question(name) : null;
      case SEEDS -> RecordedRebase.seeds(listed);
      case NAMESAKE ->
          wasRefused(Detail.SEEDS) || RecordedRebase.mayBeSeeds(rows(Detail.SEEDS))
              ? RecordedRebase.namesakes(List.of(listed), true)
              : null;
    };
  }

  /** Keeps an answer, or forgets it if null. */
  void put(Detail detail, Answer answer) {
    if (detail == Detail.COLUMNS) {
      columnsAt = answer.at;
      if (!answer.rows.equals(rows(detail))) {
        checksum = null;
        answers.computeIfPresent(
            Detail.RECORD, (key, record) -> record.at == answer.at ? record : null);
      }
    }
    if (detail == Detail.CHANGE && answer != null && !stopsWrites(detail, answer.failure)) {
      if (answer.failure != null) {
        log.scanned(0, 0, answer.at);
      } else if (!log.answered(answer.rows.isEmpty() ? null : answer.rows.get(0), answer.at)) {
        answers.remove(detail);
        return;
      }
    }
    answers.compute(detail, (key, old) -> answer);
    changed = true;
  }

  /** Forgets what the record of types has said, where its change may have outdated that. */
  void recordChanged(boolean byOthers) {
    Answer record = answers.get(Detail.RECORD);
    if (byOthers || record != null && record.behind) {
      put(Detail.RECORD, null);
    }
    if (!rows(Detail.NAMESAKE).isEmpty()) {
      put(Detail.NAMESAKE, null);
    }
  }

  void recordRead(TableDescription of, List<Row> rows, long at) {
    if (is(of)) {
      put(Detail.RECORD, new Answer(rows, at, false, null));
    }
  }

  /** Adds rows to the record's answer, if they are about this table. */
  void recordWritten(TableDescription of, List<Row> added) {
    Answer record = answers.get(Detail.RECORD);
    if (record != null && listed != null && listed.id() == of.id()) {
      put(
          Detail.RECORD,
          is(of) && record.failure == null
              ? new Answer(
                  RecordedEntry.upsert(of, record.rows, added), record.at, record.behind, null)
              : null);
    }
  }

  private boolean is(TableDescription table) {
    return listed != null && listed.identity().equals(table.identity());
  }

  /** Whether it has rows, and the record has none about it. A rebase would look like that. */
  boolean mayHaveNamesake() {
    Answer record = answers.get(Detail.RECORD);
    return listed != null
        && listed.walEnabled()
        && log.logged() > 0
        && record != null
        && record.failure == null
        && !RecordedEntry.hasRows(listed, record.rows);
  }

  /** Whether a rebase decides how far to search for a namesake, and the log may begin with one. */
  boolean needsSeeds() {
    return mayHaveNamesake() && log.logged() > 1 && RecordedRebase.hasDistantPast(listed);
  }

  private List<Row> rows(Detail detail) {
    return answers.containsKey(detail) ? answers.get(detail).rows : List.of();
  }

  boolean wasRefused(Detail detail) {
    return answers.containsKey(detail) && answers.get(detail).failure != null;
  }

  /** Whether a write needs this answer. A user who may not ask for another loses only its guard. */
  static boolean stopsWrites(Detail detail, SqlFailure failure) {
    return failure != null && (detail == Detail.COLUMNS || !failure.isPermanent());
  }

  /**
   * Returns the same object until something changes.
   *
   * @param mayHideRecord whether the server may have a record that it does not list
   */
  TableState state(boolean besideRecord, boolean mayHideRecord, Clock clock) {
    long horizonNow = ReadOnlyPartitions.horizon(clock);
    if (changed || horizon != horizonNow) {
      horizon = horizonNow;
      TableState now = entry == null ? TableState.MISSING : assemble(besideRecord, mayHideRecord);
      state = now.equals(state) && columnOrder(now).equals(columnOrder(state)) ? state : now;
      changed = false;
    }
    return state;
  }

  /** Equal maps may differ in order, which alone shows a column that was dropped and added. */
  private static List<String> columnOrder(TableState of) {
    return of.table() == null ? List.of() : List.copyOf(of.table().columns().keySet());
  }

  private TableState assemble(boolean besideRecord, boolean mayHideRecord) {
    for (Map.Entry<Detail, Answer> answer : answers.entrySet()) {
      if (stopsWrites(answer.getKey(), answer.getValue().failure)) {
        return TableState.of(null, answer.getValue().failure);
      }
    }
    TableDescription table = entry.describe(rows(Detail.COLUMNS), besideRecord);
    Answer record = answers.get(Detail.RECORD);
    boolean current = record == null || !record.behind && record.failure == null;
    boolean recorded =
        switch (table.kind()) {
          case TABLE -> besideRecord ? knowsRecord() : !mayHideRecord;
          case MATERIALIZED_VIEW -> !besideRecord && !mayHideRecord;
          default -> true;
        };
    long unit =
        "TIMESTAMP_NS".equals(table.columns().get(table.designated().orElse(""))) ? 1000 : 1;
    return new TableState(
        table,
        recorded
            ? RecordedEntry.applying(table, RecordedEntry.own(table, rows(Detail.RECORD)))
            : null,
        readOnly(table),
        rows(Detail.NEWEST_TIME).stream()
            .filter(row -> row.name() != null)
            .mapToLong(row -> Long.parseLong(row.name()) / unit)
            .max()
            .orElse(Long.MIN_VALUE),
        current && answers.values().stream().noneMatch(Answer::behind),
        null);
  }

  /** The table's entries in the record, as of the last lookup; empty if that does not show them. */
  Optional<List<RecordedEntry>> recordOf(TableDescription table) {
    return is(table) && knowsRecord()
        ? Optional.of(RecordedEntry.own(table, rows(Detail.RECORD)))
        : Optional.empty();
  }

  private boolean knowsRecord() {
    Answer record = answers.get(Detail.RECORD);
    return record != null
        && !record.behind
        && record.failure == null
        && !(mayHaveNamesake() && hasNamesake());
  }

  /** True also while that is unknown. */
  private boolean hasNamesake() {
    Answer namesake = answers.get(Detail.NAMESAKE);
    return namesake == null || namesake.failure != null || !namesake.rows.isEmpty();
  }

  /** Whether rows can be written to it. */
  boolean takesRows() {
    return listed != null
        && listed.kind() == TableDescription.Kind.TABLE
        && listed.walEnabled()
        && listed.designated().isPresent();
  }

  private ReadOnlyPartitions readOnly(TableDescription table) {
    List<Row> first = rows(Detail.FIRST_PARTITIONS);
    boolean whole =
        !takesRows()
            || answers.containsKey(
                hasLongHistory() || !answers.containsKey(Detail.FIRST_PARTITIONS)
                    ? Detail.ALL_PARTITIONS
                    : Detail.FIRST_PARTITIONS);
    List<String> names =
        Stream.concat(first.stream(), rows(Detail.ALL_PARTITIONS).stream())
            .filter(Row::flag)
            .map(Row::name)
            .toList();
    return ReadOnlyPartitions.of(names, table.partitionUnit(), horizon, whole);
  }

  boolean hasLongHistory() {
    return rows(Detail.FIRST_PARTITIONS).size() == FEW_PARTITIONS;
  }
}
