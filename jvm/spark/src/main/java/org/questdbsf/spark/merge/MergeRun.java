package org.questdbsf.spark.merge;

import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.types.CharType;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.merge.catalyst.ChangeResult;
import org.questdbsf.spark.merge.catalyst.MergeRejections;
import org.questdbsf.spark.merge.catalyst.RowChange;
import org.questdbsf.spark.options.LocalZones;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.overwrite.Replacement;
import org.questdbsf.spark.read.OwnReads;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.RowMerge;

/** Runs a {@link RowChange}: computes its rows, and stores them through a staging table. */
public final class MergeRun implements Runnable {
  private static final int MAX_CAUSES = 16;

  private final CatalogOptions catalog;
  private final ReadTable read;
  private final TableDescription table;
  private final RowChange change;
  private final MergeRejections rejections;
  private final SfOptions options;
  private final MergeSettings settings;
  private final Runnable refreshOtherNames;
  private RowMerge counts;

  /** Rejects what no rows could make work. */
  public MergeRun(
      CatalogOptions catalog, ReadTable read, RowChange change, Runnable refreshOtherNames) {
    this.catalog = catalog;
    this.read = read;
    this.table = read.described();
    this.change = change;
    this.rejections = change.rejections();
    this.options = catalog.forWrite(table.name(), Map.of(), false);
    this.settings = new MergeSettings(options, table);
    this.refreshOtherNames = refreshOtherNames;
    if (read.designated().isEmpty() && !HiddenTime.isConstantIn(table)) {
      throw rejections.of(
          "its timestamp is the server's time, which Spark cannot write back",
          "Copy the rows to a table with a timestamp of their own.");
    }
    if (options.isSet(SfOption.SF_DIR)) {
      throw rejections.of(
          "its catalog has sf_dir, where rows could wait and arrive after the statement",
          "Send those rows with questdb-sf slots drain, and use a second catalog without sf_dir.");
    }
    if (change.deletes()) {
      OptionRules.checkOverwrite(options);
    }
    for (String column : read.shiftableColumns()) {
      if (change.changesStoredRows() && table.dedupKeys().contains(column)) {
        throw rejections.of(
            "Spark's type cannot tell all stored values of the key '%s' apart".formatted(column),
            howToReadExactly(read.zoneOf(column)));
      }
    }
  }

  /** Without its recorded type, a column of local times needs its zone from the option. */
  private static String howToReadExactly(ZoneId zone) {
    return zone.getRules().isFixedOffset()
        ? RowMerge.READ_EXACTLY
        : "Use a catalog with record_types=off and ntz_zone=%s, and without nanos and column_types."
            .formatted(zone);
  }

  /** What the last {@link #run} has changed. */
  public RowMerge counts() {
    return counts;
  }

  @Override
  public void run() {
    try {
      Replacement.run(catalog, table.name(), this::merge);
    } catch (Exception e) { // Spark throws checked exceptions without declaring them
      if (isTooLarge(e)) {
        throw rejections.of(
            "its rows have more than atomic_max_bytes=%s"
                .formatted(options.get(SfOption.ATOMIC_MAX_BYTES)),
            "Run it for one time range after another, or raise that option of the catalog if the"
                + " server has the memory.");
      }
      throw e;
    }
  }

  /** A task may meet the limit before the commit does. */
  private static boolean isTooLarge(Throwable error) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .map(one -> one instanceof SinkException ofSink ? ofSink.error() : one)
        .anyMatch(one -> one instanceof SfException known && known.has(Reason.OVER_ATOMIC_LIMIT));
  }

  private void merge() throws InterruptedException {
    String operation = rejections.statement().toLowerCase(Locale.ROOT);
    StagedRun run = Replacement.merging(catalog, table.name(), operation);
    try {
      if (!run.prepared().upserts()) {
        throw rejections.of(
            "the table has SKIP KEYS, or its definition cannot be read",
            "Let a new row replace the stored one. " + rejections.table().howToGiveKeys());
      }
      run.prepared().beginMerge();
      try (ChangeResult rows = change.compute(read, columns(), query -> guard(run, query))) {
        counts = rows.counts();
        if (counts.rows() == 0) {
          run.succeedWithoutChange();
          return;
        }
        run.prepared().expect(counts);
        rows.appendTo(new MergeSink(rejections.table(), change.session(), settings, read, run));
      }
    } finally {
      run.close();
      if (run.write().targetState() != TargetState.UNCHANGED) {
        StagedRun.afterCommit(change::refreshCache);
        StagedRun.afterCommit(refreshOtherNames);
      }
    }
  }

  /** An insert undoes no change of a row that was read, and the commit checks its keys. */
  private void guard(StagedRun run, RowChange.Query query) {
    if (change.changesStoredRows()) {
      OwnReads reads = new OwnReads(query.reads(), table.name(), read::servers);
      Replacement.run(
          catalog,
          table.name(),
          () -> reads.guardMerged(run.prepared(), query::scans, query.matches()));
    }
  }

  @SuppressWarnings("deprecation")
  private RowChange.Columns columns() {
    String time = table.designated().orElseThrow();
    List<String> alterable =
        read.alterableColumns().stream().filter(name -> !table.dedupKeys().contains(name)).toList();
    return new RowChange.Columns(
        time,
        Set.copyOf(table.dedupKeys()),
        namesOf(column -> settings.rejectsNull(column.name())),
        namesOf(column -> column.dataType() instanceof CharType),
        alterable,
        new LocalZones(options, Sessions.zone()));
  }

  @SuppressWarnings("deprecation")
  private Set<String> namesOf(Predicate<StructField> wanted) {
    return Stream.of(read.schema().fields())
        .filter(wanted)
        .map(StructField::name)
        .collect(Collectors.toSet());
  }
}
