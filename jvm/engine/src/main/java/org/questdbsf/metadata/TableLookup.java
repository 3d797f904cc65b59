package org.questdbsf.metadata;

import static java.util.stream.Collectors.collectingAndThen;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static org.questdbsf.metadata.TableCache.later;
import static org.questdbsf.metadata.WalMetadata.NAME;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.CacheEntry.Answer;
import org.questdbsf.metadata.CacheEntry.Detail;
import org.questdbsf.metadata.CacheState.Scope;
import org.questdbsf.metadata.TableCache.Lookup;
import org.questdbsf.metadata.TableCache.Need;
import org.questdbsf.metadata.TableCache.Purpose;
import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Asks a server for what one caller needs and the {@link TableCache} lacks, in as few requests as
 * it can.
 *
 * <p>One statement lists any number of tables. Each {@link Detail} takes a question for each table,
 * and these go into the same statement if they fit. If they do not, a checksum shows which tables
 * have other columns now, and further statements ask only for what is new or too old. One refused
 * question fails its whole statement, which is then split until the question stands alone. A
 * question whose cost grows with a table's history runs on another connection, so that it holds up
 * no other table.
 */
final class TableLookup {
  private static final Logger LOG = EscapingLogger.of(TableLookup.class);
  private static final String BUILD = "build(),null,false";

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /**
   * With more tables in use, first checks read ahead and may use a listing that is a second old.
   */
  private static final int FEW = 3;

  /** The room for the question about the record. */
  private static final int RECORD_BYTES = 700;

  /** After so many listings, a lookup leaves columns unsettled, and its caller asks again later. */
  private static final int MOST_LISTINGS = 3;

  /**
   * While frames are in flight, a long log may be unsettled for so many times the cost of a scan.
   */
  private static final int SCANS_OF_SLACK = 100;

  /** The statuses with which a server refuses a question. */
  private static final Set<Integer> REFUSALS = Set.of(200, 400, 403, 500);

  /**
   * A request; {@code scope} is null if it lists no tables. A server's thread has one cursor for
   * all logs, so a statement that has two open reads the last in place of both. A question that
   * keeps its log open therefore leaves those about other logs to the next request.
   */
  private record Statement(Scope scope, boolean checksums, List<Question> questions) {
    Statement {
      Question open = questions.stream().filter(Question::keepsLogOpen).findFirst().orElse(null);
      questions =
          questions.stream()
              .filter(one ->
                  open == null
                      || one.equals(open)
                      || one.detail() != Detail.SEEDS && one.detail() != Detail.CHANGE)
              .toList();
    }
  }

  private final SqlOverHttp sql;
  private final Endpoint host;
  private final Clock clock;
  private final CacheState tables;
  private final Collection<String> names;
  private final Need need;
  private final Purpose purpose;
  private final long asked;
  private final long validFrom;
  private final long since;
  private final boolean many;
  private final String prefixed; // a question that joins each listing; null if there is none
  private int listings;

  TableLookup(
      SqlOverHttp sql,
      Endpoint host,
      CacheState tables,
      Collection<String> names,
      Need need,
      String prefixed) {
    this.sql = sql;
    this.host = host;
    this.clock = sql.context().clock();
    this.tables = tables;
    this.names = names;
    this.need = need;
    this.purpose = need.purpose();
    this.asked = clock.nanoTime();
    this.validFrom = later(need.runBegan(), tables.validFrom);
    synchronized (tables) {
      boolean isWatched = purpose == Purpose.WRITE && names.size() == 1;
      this.prefixed = isWatched ? tables.get(names.iterator().next()).prefixed : prefixed;
      own().forEach(table -> table.usedAt = asked);
      if (purpose.atLeast(Purpose.FIRST_ROW)) {
        own().forEach(tables.inUse::add);
      }
      this.many =
          (purpose == Purpose.FIRST_ROW || purpose == Purpose.CONNECTION)
              && inRun().skip(FEW).findAny().isPresent();
    }
    this.since =
        later(validFrom, need.since() - (many ? SECOND + 4 * tables.pacer.lastNanos() : 0));
  }

  private Stream<CacheEntry> own() {
    return names.stream().map(tables::get);
  }

  private Stream<CacheEntry> inRun() {
    return tables.inUse.stream()
        .filter(table -> table.usedAt - validFrom >= 0 && tables.isInUse(table, asked));
  }

  Lookup run() throws SqlFailure, InterruptedException {
    while (true) {
      long pause;
      boolean aside;
      synchronized (tables) {
        if (!mustList() && lacking(own()).findAny().isEmpty()) {
          return result();
        }
        pause = pause();
        aside = !mustList() && lacking(own()).allMatch(Question::isSlow);
      }
      if (pause > 0) {
        clock.sleep(TimeUnit.NANOSECONDS.toMillis(pause - 1) + 1);
      }
      if (aside) {
        sql.exclusivelyAside(host, () -> ask(planAside()));
      } else {
        sql.exclusively(host, () -> ask(plan()));
      }
    }
  }

  private long pause() {
    return purpose.atLeast(Purpose.FRAME) && mustList()
        ? tables.pacer.untilNext(clock.nanoTime())
        : 0;
  }

  private Lookup result() {
    Map<String, TableState> states = new HashMap<>();
    Map<String, TableCache.Log> logs = new HashMap<>();
    long began = clock.nanoTime();
    for (CacheEntry table : own().toList()) {
      for (Detail detail : List.copyOf(table.answers.keySet())) {
        if (expires(table, detail)) {
          table.put(detail, null);
        }
      }
      states.put(table.name, table.state(tables.hasRecord(), tables.release.hidesTables(), clock));
      logs.put(table.name, table.log.position(settledSince(table)));
      began = table.listedAt - began < 0 ? table.listedAt : began;
    }
    return new Lookup(states, logs, began, tables.pacer.lastNanos(), tables.pacer.serverNanos());
  }

  /** Whether an answer that this lookup did not renew must go, so that nobody relies on it. */
  private boolean expires(CacheEntry table, Detail detail) {
    Answer answer = table.answers.get(detail);
    if (detail != Detail.COLUMNS && CacheEntry.stopsWrites(detail, answer.failure())) {
      return isOld(table, detail);
    }
    if (!Detail.OF_OLD_ROWS.contains(detail) || !purpose.atLeast(Purpose.WRITE)) {
      return false;
    }
    boolean quickToAsk = settles() && !table.hasLongHistory() && !needs(table, detail);
    return isOld(table, detail) || quickToAsk && asked - answer.at() > SECOND;
  }

  /** Whether frames will rely on the columns. */
  private boolean settles() {
    return purpose == Purpose.CONNECTION || purpose == Purpose.FRAME;
  }

  private long settledSince(CacheEntry table) {
    return since - (need.busy() ? SCANS_OF_SLACK * table.log.scanNanos() : 0);
  }

  private boolean isUnsettled(CacheEntry table) {
    return settles() && table.takesRows() && !table.log.isSettledSince(settledSince(table));
  }

  private boolean needsColumns() {
    return purpose != Purpose.IDENTITY && purpose != Purpose.OK;
  }

  /** Only a read's own statement asks whether the log is applied. */
  private boolean mustList() {
    return purpose == Purpose.READ && listings == 0 || own().anyMatch(this::mustList);
  }

  private boolean mustList(CacheEntry table) {
    long listedSince =
        many && table.missing ? later(since, need.since() - tables.pacer.lastNanos()) : since;
    if (table.listedAt - listedSince < 0 || mayHaveMetSuccessor(table) || mayBeOutdated(table)) {
      return true;
    }
    if (!needsColumns() || isOld(table, Detail.COLUMNS)) {
      return false;
    }
    return table.columnsAt - since < 0
        ? listings == 0
        : listings < MOST_LISTINGS && isUnsettled(table) && table.log.hasPassedTarget();
  }

  /**
   * A suspect exists if it has columns. But they are asked for by name, so an answer that is newer
   * than the listing may come from a table that has replaced it.
   */
  private boolean mayHaveMetSuccessor(CacheEntry table) {
    Answer columns = table.answers.get(Detail.COLUMNS);
    return need.suspects().contains(table.name)
        && columns != null
        && columns.at() - table.listedAt > 0;
  }

  /**
   * An overwrite drops the old table's recorded types with it. So a read that has asked for types
   * or columns after its listing must see that the table still has the name.
   */
  private boolean mayBeOutdated(CacheEntry table) {
    return purpose == Purpose.READ
        && listings < MOST_LISTINGS
        && Stream.of(Detail.COLUMNS, Detail.RECORD)
            .map(table.answers::get)
            .anyMatch(answer -> answer != null && answer.at() - table.listedAt > 0);
  }

  /** The details that the purpose needs. A table that is not listed yet is expected to exist. */
  private boolean needs(CacheEntry table, Detail detail) {
    TableDescription listed = table.listed;
    boolean own = need.backfilled().contains(table.name);
    boolean backfilled = own || readsAhead() && !need.backfilled().isEmpty();
    boolean typed =
        need.types()
            && purpose.atLeast(Purpose.READ)
            && purpose != Purpose.OK
            && tables.hasRecord();
    return !table.missing
        && switch (detail) {
          case COLUMNS -> purpose != Purpose.IDENTITY;
          case CHANGE ->
              isUnsettled(table)
                  && table.columnsAt - since >= 0
                  && table.log.isWorthScanning(
                      clock.nanoTime(), need.extended().contains(table.name));
          case RECORD -> typed && (listed == null || listed.kind() == TableDescription.Kind.TABLE);
          case SEEDS -> typed && table.needsSeeds();
          case NAMESAKE ->
              typed
                  && table.mayHaveNamesake()
                  && !(table.needsSeeds() && isOld(table, Detail.SEEDS));
          case NEWEST_TIME ->
              backfilled
                  && table.takesRows()
                  && (listed.retention().value() > 0 || tables.release.mayHavePolicies());
          case FIRST_PARTITIONS ->
              backfilled
                  && (table.takesRows() || listed == null)
                  && !(table.hasLongHistory() && !isOld(table, detail));
          case ALL_PARTITIONS -> own && table.hasLongHistory();
        };
  }

  private boolean isOld(CacheEntry table, Detail detail) {
    Answer answer = table.answers.get(detail);
    if (answer == null) {
      return true;
    }
    boolean doubted =
        CacheEntry.stopsWrites(detail, answer.failure())
            || detail == Detail.COLUMNS && need.suspects().contains(table.name);
    boolean lasts = detail == Detail.SEEDS || detail == Detail.NAMESAKE; // as long as the table
    long oldest = asked - detail.maxAgeNanos;
    return answer.at() - (doubted ? since : lasts ? oldest : later(validFrom, oldest)) < 0;
  }

  private Stream<Question> questions(
      Stream<CacheEntry> about, BiPredicate<CacheEntry, Detail> wanted) {
    return about.flatMap(table ->
        Stream.of(Detail.values())
            .filter(detail -> needs(table, detail) && wanted.test(table, detail))
            .map(detail -> new Question(table, detail)));
  }

  private Stream<Question> lacking(Stream<CacheEntry> about) {
    return questions(
        about,
        (table, detail) ->
            isOld(table, detail)
                || detail == Detail.COLUMNS && needsColumns() && table.columnsAt - since < 0);
  }

  /** Whether a question is worth adding to a listing: it is due, and unlikely to be refused. */
  private boolean joinsListing(CacheEntry table, Detail detail) {
    Answer answer = table.answers.get(detail);
    if (table.entry == null) {
      return names.size() == 1 && !many && names.contains(table.name);
    }
    if (table.wasRefused(detail)) {
      return false;
    }
    return switch (detail) {
      case COLUMNS -> needsColumns() || isOld(table, detail);
      case NEWEST_TIME, FIRST_PARTITIONS -> isOld(table, detail) || asked - answer.at() > SECOND;
      case RECORD, SEEDS, NAMESAKE -> isOld(table, detail);
      case CHANGE, ALL_PARTITIONS -> false;
    };
  }

  /** A log that stays behind is scanned in the same statement that lists it. */
  private Stream<Question> withListing() {
    return Stream.concat(
        questions(own(), this::joinsListing),
        own()
            .filter(table -> isUnsettled(table) && table.log.lags())
            .map(table -> new Question(table, Detail.CHANGE))
            .filter(scan -> !scan.table().wasRefused(Detail.CHANGE)));
  }

  private Statement planAside() {
    synchronized (tables) {
      return new Statement(null, false, lacking(own()).filter(Question::isSlow).limit(1).toList());
    }
  }

  private Statement plan() {
    synchronized (tables) {
      if (mustList()) {
        return pause() > 0 ? new Statement(null, false, List.of()) : listing();
      }
      Stream<CacheEntry> about = own();
      if (readsAhead() && lacking(own()).findAny().isPresent()) {
        // A read of another write's staging table would pass for the INSERT that copies its rows.
        Stream<CacheEntry> others =
            Stream.concat(inRun(), tables.neighbours(names.iterator().next()))
                .filter(table -> !Names.isOfAppends(table.name));
        about =
            Stream.concat(
                    own().toList().stream(),
                    others.filter(table -> table.listedAt - since >= 0).toList().stream())
                .distinct();
      }
      return new Statement(
          null,
          false,
          lacking(about)
              .filter(next -> !next.isSlow())
              .takeWhile(fitting(UnionQuery.MAX_BYTES - RECORD_BYTES))
              .toList());
    }
  }

  private boolean readsAhead() {
    return many && purpose == Purpose.FIRST_ROW;
  }

  private Statement listing() {
    tables.prune(asked);
    SortedSet<String> all = new TreeSet<>(names);
    Stream<CacheEntry> shared =
        purpose.atLeast(Purpose.CONNECTION)
            ? tables.inUse.stream()
            : many ? inRun() : Stream.empty();
    List<CacheEntry> others = shared.filter(table -> all.add(table.name)).toList();
    Scope scope = Scope.of(all, readsAhead());
    int room =
        UnionQuery.MAX_BYTES
            - RECORD_BYTES
            - UnionQuery.bytes(TableEntry.SELECT + CacheEntry.CHECKSUMS + BUILD)
            - UnionQuery.bytes(WalMetadata.POSITIONS + WalMetadata.isBehind(""))
            - (prefixed == null
                ? 0
                : UnionQuery.bytes(prefixed) + UnionQuery.bytes(ViewCensus.QUESTION))
            - 4 * UnionQuery.bytes(scope.where("table_name"));
    Optional<List<Question>> joined =
        ifFitting(withListing(), room)
            .or(() ->
                ifFitting(
                    questions(
                        own(),
                        (table, detail) -> detail == Detail.COLUMNS && joinsListing(table, detail)),
                    room));
    boolean covered = others.isEmpty() && joined.isPresent();
    listings++;
    return new Statement(scope, needsColumns() && !covered, joined.orElse(List.of()));
  }

  private static Optional<List<Question>> ifFitting(Stream<Question> questions, int room) {
    List<Question> all = new ArrayList<>();
    return questions.allMatch(fitting(room).and(all::add)) ? Optional.of(all) : Optional.empty();
  }

  /** Takes questions as long as they fit into so many bytes. */
  private static Predicate<Question> fitting(int room) {
    int[] left = {room};
    Set<Long> groups = new HashSet<>();
    return next -> {
      if (next.text() == null && next.detail() == Detail.NAMESAKE && groups.add(next.group())) {
        left[0] -= UnionQuery.bytes(Question.sharedText(List.of(next)));
      }
      return (left[0] -= next.bytes()) >= 0;
    };
  }

  private Void ask(Statement statement) throws SqlFailure, InterruptedException {
    List<Question> questions = statement.questions;
    try {
      if (statement.scope != null || !questions.isEmpty()) {
        send(statement);
      }
    } catch (SqlFailure e) {
      if (!REFUSALS.contains(e.httpStatus())) {
        throw e;
      } else if (questions.isEmpty() && !statement.checksums) {
        listWithoutLogs(statement, e);
      } else if (statement.scope != null) {
        ask(new Statement(statement.scope, false, List.of()));
      } else if (questions.size() > 1) {
        ask(new Statement(null, false, questions.subList(0, questions.size() / 2)));
        ask(new Statement(null, false, questions.subList(questions.size() / 2, questions.size())));
      } else {
        refused(questions.get(0), e);
      }
    }
    return null;
  }

  /** Goes on without {@code wal_tables()} if a bare listing was refused for that alone. */
  private void listWithoutLogs(Statement listing, SqlFailure failure)
      throws SqlFailure, InterruptedException {
    if (tables.hidesLogs || !failure.isPermanent() || !WalMetadata.isAboutPositions(failure)) {
      throw failure;
    }
    tables.hidesLogs = true;
    WarningLog.warn(
        LOG,
        WarningCode.TABLE_NOT_CHECKED,
        "Cannot read wal_tables() on {}: {}. Rows are sent without waiting for changes of columns"
            + " that the server has yet to apply.",
        host,
        failure.describeForUser());
    send(listing);
  }

  /** Keeps a refusal, unless the table was dropped or replaced since it was listed. */
  private void refused(Question question, SqlFailure failure)
      throws SqlFailure, InterruptedException {
    CacheEntry table = question.table();
    if (failure.httpStatus() != 403) {
      send(new Statement(new Scope(Set.of(table.name), null), false, List.of()));
    }
    synchronized (tables) {
      if (!question.of().equals(table.listed)) {
        return;
      }
      if (failure.isTableMissing() && !question.isOfRecord()) {
        table.listed(
            null, table.listedAt); // servers list a table for a moment after it was dropped
        return;
      }
      table.put(question.detail(), new Answer(List.of(), clock.nanoTime(), false, failure));
    }
    String risk =
        switch (question.detail()) {
          case NEWEST_TIME -> "its newest timestamp, so the server may discard old rows unnoticed";
          case FIRST_PARTITIONS, ALL_PARTITIONS ->
              "its partitions, so the server may discard old rows unnoticed";
          case CHANGE -> "its log, so rows do not wait for a change of columns";
          default -> null;
        };
    if (risk != null
        && failure.isPermanent()
        && names.contains(table.name)
        && sql.context()
            .warnOnce()
            .isFirst(TableLookup.class, List.of(host, table.name, question.detail()))) {
      WarningLog.warn(
          LOG,
          WarningCode.TABLE_NOT_CHECKED,
          "Table '{}' on {} does not show {}: {}. Grant SELECT on the table.",
          StandIns.shown(question.of().name()),
          host,
          risk,
          failure.describeForUser());
    }
  }

  private void send(Statement statement) throws SqlFailure, InterruptedException {
    Scope scope = statement.scope;
    List<Question> questions = statement.questions;
    Map<Long, String> shared =
        questions.stream()
            .filter(question -> question.text() == null)
            .collect(
                groupingBy(Question::group, collectingAndThen(toList(), Question::sharedText)));
    String listing = scope == null ? null : TableEntry.SELECT + scope.where("table_name");
    String checksums =
        statement.checksums ? CacheEntry.CHECKSUMS + scope.where("table_name") : null;
    boolean logs = scope != null && !tables.hidesLogs;
    String positions = logs ? WalMetadata.POSITIONS + scope.where(NAME) : null;
    String log =
        purpose == Purpose.READ
            ? WalMetadata.isBehind("lower(" + NAME + ")=" + Sql.literal(names.iterator().next()))
            : logs && purpose.atLeast(Purpose.WRITE) && needsColumns()
                ? WalMetadata.isBehind(scope.condition(NAME))
                : null;
    String recordLog =
        questions.stream().anyMatch(q -> q.detail() == Detail.RECORD)
            ? RecordedEntries.BEHIND
            : null;
    String build = scope == null ? null : BUILD;
    String byPrefix = scope == null ? null : prefixed;
    String census = byPrefix == null ? null : ViewCensus.QUESTION;
    Stream<String> texts =
        Stream.concat(
            Stream.of(log, recordLog, listing, positions, build, checksums, byPrefix, census),
            Stream.concat(shared.values().stream(), questions.stream().map(Question::text)));
    boolean aside = scope == null && questions.get(0).isSlow();
    long began = clock.nanoTime();
    Map<String, List<Row>> answers;
    try {
      answers = UnionQuery.run(sql, host, texts.filter(Objects::nonNull).toList(), aside);
    } finally {
      if (listing != null) {
        tables.pacer.record(began, clock.nanoTime(), purpose.atLeast(Purpose.FRAME));
      }
    }

    boolean hasNoPrefixed = byPrefix != null && answers.get(byPrefix).isEmpty();
    boolean applied = log != null && answers.get(log).isEmpty();
    synchronized (tables) {
      own().filter(table -> hasNoPrefixed).forEach(t -> t.noPrefixedAt = began);
      for (Row row : answers.getOrDefault(census, List.of())) {
        own().forEach(table -> table.viewsCounted(ViewCensus.of(row), began));
      }
      if (listing != null) {
        answers.get(BUILD).forEach(row -> tables.release = ServerRelease.of(row.name()));
        tables.listed(
            scope, answers.get(listing), answers.getOrDefault(positions, List.of()), began);
      }
      for (Row row : answers.getOrDefault(checksums, List.of())) {
        CacheEntry table = tables.get(Names.fold(row.name()));
        if (table.compare(row.value(), began) && !table.name.equals(RecordedEntries.TABLE)) {
          table.log.columnsRead(true, applied);
        }
      }
      for (Question question : questions) {
        CacheEntry table = question.table();
        boolean byName = question.of() == null || question.detail() == Detail.COLUMNS;
        if (byName ? table.missing : !question.of().equals(table.listed)) {
          continue;
        }
        boolean behind =
            switch (question.detail()) {
              case RECORD -> !answers.get(recordLog).isEmpty();
              case COLUMNS -> purpose != Purpose.READ || !applied;
              default -> false;
            };
        List<Row> rows =
            question.text() == null
                ? question.share(answers.get(shared.get(question.group())))
                : answers.get(question.text());
        table.put(question.detail(), new Answer(rows, began, behind, null));
        if (question.detail() == Detail.COLUMNS) {
          table.log.columnsRead(listing != null, applied);
        }
      }
    }
  }
}
