package org.questdbsf.spark.read;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.SourceTables;
import org.questdbsf.read.TableVersion;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.query.QuestDbRead;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.read.catalyst.HiddenIds;
import org.questdbsf.staged.PreparedWrite;
import org.questdbsf.staged.request.Replaced;

/**
 * Finds the reads of a table in the plan of a write to that table. QuestDB has no snapshot across
 * queries, so such reads must end before the first row is written.
 */
public final class OwnReads {
  /** A job property: the id of an SQL execution, and the sources that each of its writes reads. */
  private static final String PROPERTY = "questdb-sf.own-reads";

  /** The job property that the sink sets for the job that writes. */
  private static final String WRITE_ID = "questdb-sf.write";

  /** A Spark table that reads from QuestDB. */
  public interface Reader extends QuestDbRead.OfTable {
    /** Its side that reads. */
    ReadTable readTable();

    @Override
    default boolean pushes(Map<String, String> options) {
      return readTable().pushes(options);
    }

    @Override
    default boolean isDesignated(String label) {
      return readTable().isDesignated(label);
    }

    @Override
    default RuntimeException forSpark(SfException error) {
      return readTable().forSpark(error);
    }
  }

  /** In {@link #PROPERTY}, for a plan whose reads are unknown. */
  private static final String ANY_SOURCE = "any;";

  /** A read; {@code seen} is null unless it is planned already, as that of an RDD or a cache is. */
  private record Read(ReadSource source, ConnectSettings servers, TableVersion seen) {
    static Read of(QuestDbRead reading) {
      if (reading instanceof ReadScan scan) {
        return new Read(scan.table().source(), scan.table().servers(), scan.seen());
      }
      if (reading instanceof ReaderFactory readers) {
        return new Read(
            readers.source(),
            readers.server().config().connectSettings(),
            readers.settings().seen());
      }
      ReadTable table = ((Reader) reading).readTable();
      return new Read(table.source(), table.servers(), null);
    }
  }

  private final Optional<List<Read>> own; // empty if the plan's reads are unknown

  /**
   * Asks the servers which reads of a plan reach the target of a write.
   *
   * @param table the target; null if the rows name their tables
   */
  public OwnReads(WritePlan plan, String table, Supplier<ConnectSettings> target) {
    this(plan.reads(), table, target);
  }

  /** As the above, for the reads of any plan, which are empty if they are unknown. */
  public OwnReads(
      Optional<List<QuestDbRead>> reads, String table, Supplier<ConnectSettings> target) {
    own =
        reads.map(all ->
            all.stream()
                .map(Read::of)
                .distinct()
                .filter(read -> isOwn(read, table, target.get()))
                .toList());
  }

  /** Whether one of these reads reaches the target of a write. The arguments are as above. */
  public static boolean isAmong(
      List<QuestDbRead> reads, String table, Supplier<ConnectSettings> target) {
    return reads.stream().map(Read::of).anyMatch(read -> isOwn(read, table, target.get()));
  }

  /** The folded names that these reads name at an address of the target. Asks no server. */
  public static Set<String> tablesAt(List<QuestDbRead> reads, Supplier<ConnectSettings> target) {
    return reads.stream()
        .map(Read::of)
        .filter(read -> !Collections.disjoint(read.servers().endpoints(), target.get().endpoints()))
        .flatMap(read -> read.source().tables().stream())
        .collect(Collectors.toSet());
  }

  /** As {@link #isAmong}, for the queries and views whose text does not name the row IDs. */
  public static boolean returnsIdsUnasked(
      List<QuestDbRead> reads, String table, Supplier<ConnectSettings> target) {
    return reads.stream()
        .map(Read::of)
        .filter(read -> !isDirect(read.source(), table))
        .filter(read -> !Names.fold(read.source().from()).contains(Names.ROW_ID))
        .anyMatch(read -> isOwn(read, table, target.get()));
  }

  /**
   * Rejects an overwrite whose rows lack the table's IDs, if they may be stored rows. With new IDs,
   * a repair or a repeated micro-batch would store those rows again.
   */
  public void rejectLossOfIds(String target) {
    if (own.filter(reads -> !reads.isEmpty()).isPresent()) {
      throw HiddenIds.lost(target);
    }
  }

  /** False only if there is known to be none. */
  public boolean mayExist() {
    return own.map(reads -> !reads.isEmpty()).orElse(true);
  }

  /**
   * Tells the tasks of these reads not to run twice. Call it on the thread that will start them.
   */
  public void forbidRecomputation(SparkContext context, String writeId) {
    String execution = context.getLocalProperty(ReaderFactory.EXECUTION_ID) + " ";
    String earlier = String.valueOf(context.getLocalProperty(PROPERTY)); // of a multi-insert
    String keys =
        own.map(reads -> reads.stream().map(read -> keyOf(read.source())))
            .orElse(Stream.of(ANY_SOURCE))
            .map(writeId::concat)
            .collect(Collectors.joining());
    context.setLocalProperty(
        PROPERTY, (earlier.startsWith(execution) ? earlier : execution) + keys);
  }

  /** Makes a write that replaces rows fail if those that it reads have changed since. */
  public void guard(PreparedWrite write) throws InterruptedException {
    if (mayExist()) {
      write.guardReadRows(times(write.table(), PlanLookup::scans), earlierReads(write.table()));
    }
  }

  /**
   * As {@link #guard}, for one query of a MERGE or an UPDATE. A single scan is guarded with its
   * filter, so that the other rows of its times cost nothing, and are no conflict.
   *
   * @param scans gives the query's reads, with the filters that Spark has pushed into them
   * @param matches whether the query is the one that finds the matched rows
   */
  public void guardMerged(
      PreparedWrite write, Supplier<Optional<List<QuestDbRead>>> scans, boolean matches)
      throws InterruptedException {
    if (!mayExist()) {
      return;
    }
    String table = write.table();
    List<QuestDbRead> direct = directAmong(table, scans);
    boolean isOneScan = direct.size() == 1 && direct.get(0) instanceof ReadScan;
    write.guardMergedRows(
        isOneScan
            ? ((ReadScan) direct.get(0)).storedRows()
            : new Replaced.Times(times(table, scans)),
        earlierReads(table),
        matches && isOneScan);
  }

  private Map<String, Long> earlierReads(String table) {
    return own.orElse(List.of()).stream()
        .filter(read -> isDirect(read.source(), table))
        .map(Read::seen)
        .filter(Objects::nonNull)
        .collect(Collectors.toMap(TableVersion::identity, TableVersion::applied, Math::min));
  }

  private static boolean isDirect(ReadSource source, String table) {
    return source.from().equalsIgnoreCase(ReadSource.named(table).from());
  }

  /**
   * The times that the running statement may read of its table: all, unless each scan shows fewer.
   */
  private TimeRanges times(String table, Supplier<Optional<List<QuestDbRead>>> scans) {
    return directAmong(table, scans).stream()
        .map(reading -> reading instanceof ReadScan scan ? scan.times() : TimeRanges.all())
        .reduce(TimeRanges::or)
        .orElse(TimeRanges.all());
  }

  /** The scans of a table; none if they are unknown, or a view or a query reads it too. */
  private List<QuestDbRead> directAmong(String table, Supplier<Optional<List<QuestDbRead>>> scans) {
    if (own.isEmpty() || !own.get().stream().allMatch(read -> isDirect(read.source(), table))) {
      return List.of();
    }
    return scans.get().orElse(List.of()).stream()
        .filter(reading -> isDirect(Read.of(reading).source(), table))
        .toList();
  }

  private static String keyOf(ReadSource source) {
    return source.from().hashCode() + ";";
  }

  /**
   * Refuses to read again what Spark has lost with an executor, because the write may have begun.
   * With adaptive execution all reads are done before the job that writes; without it, they are the
   * first attempt of a stage of that job.
   */
  static void refuseRecomputation(TaskContext task, ReadSource source) {
    String own = task.getLocalProperty(PROPERTY);
    String write = task.getLocalProperty(WRITE_ID);
    if (own != null
        && write != null
        && (own.contains(write + keyOf(source)) || own.contains(write + ANY_SOURCE))
        && (Sessions.isAdaptive() || task.stageAttemptNumber() > 0)) {
      throw new SfException(
          ErrorCode.READ_INTERRUPTED,
          ("Spark has lost rows that it read from the %s, and a second read could see what this"
                  + " statement has written since. Part of the write may be in the table; check"
                  + " that before you run the statement again.")
              .formatted(source));
    }
  }

  private static boolean isOwn(Read read, String table, ConnectSettings target) {
    ServerTables server = new ServerTables(read.servers());
    try {
      if (table != null
          && !server
              .run((sql, host) -> SourceTables.of(read.source(), sql, host))
              .names()
              .contains(Names.fold(table))) {
        return false;
      }
      // Other addresses may still be the same server; the table's identity tells.
      return table == null
          || !Collections.disjoint(read.servers().endpoints(), target.endpoints())
          || server
              .describe(table)
              .map(TableDescription::identity)
              .equals(new ServerTables(target).describe(table).map(TableDescription::identity));
    } catch (SfException e) {
      return true; // the read or the write will report it; a barrier too many does no harm
    }
  }
}
