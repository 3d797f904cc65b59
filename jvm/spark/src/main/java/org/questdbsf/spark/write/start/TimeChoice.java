package org.questdbsf.spark.write.start;

import java.io.Serializable;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.Reason;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.spark.write.start.TimeColumn.Values;
import org.slf4j.Logger;

/**
 * Chooses the designated timestamp and the partition size of a table whose statement names no time.
 * A schema cannot tell whether a column has nulls, since all columns of a file are nullable, so the
 * time columns of the rows are read once before the write. A lone timestamp is instead taken on
 * trial by the catalog, and has daily partitions. An instance serves one statement.
 *
 * <p>The choice is the first column whose values all fit. Timestamps of any kind are tried first,
 * then nanoseconds that were read as a Long, and then dates. The partitions are the finest of days,
 * months and years that gives few enough of them. These cases differ:
 *
 * <p>A table that starts empty takes its only timestamp, or else a time column that is NOT NULL, or
 * else the server's time. If the times may differ between runs, as with {@code rand()}, it takes
 * the only timestamp or else the server's time. A write with {@code dedup_keys} considers only the
 * columns that they name, since the timestamp is always a key. With those or {@code ttl} it takes
 * the only timestamp or the only date whatever its values, and the user must choose among several.
 * With {@code on_row_error=dead_letter} it takes the only timestamp whatever its values. With
 * {@code commit_on=store}, or a type with nanoseconds, a lone timestamp is read before the write
 * too.
 */
public final class TimeChoice {
  private static final Logger LOG = EscapingLogger.of(TimeChoice.class);

  /** Each partition costs files for each column, and a write in no order opens all partitions. */
  private static final long FEW_PARTITIONS = 64;

  private static final long TOO_MANY_PARTITIONS = 1000;

  /** A partition of this many rows is worth its files, however many partitions there are. */
  private static final long PARTITION_ROWS = 1_000_000;

  private static final Map<String, ChronoUnit> UNITS =
      Map.of("DAY", ChronoUnit.DAYS, "MONTH", ChronoUnit.MONTHS, "YEAR", ChronoUnit.YEARS);

  /**
   * The values that a timestamp certainly may have, in Spark's microseconds.
   *
   * @param options and {@code frame} make the {@link FlatSchema} in which it has this ordinal
   */
  public record Bounds(
      SfOptions options, StructType frame, int ordinal, boolean isDate, long first, long last)
      implements Serializable {}

  /** What creates the table. */
  public enum Occasion {
    /** CREATE TABLE or REPLACE TABLE without rows. */
    DEFINITION,
    WRITE,
    /** A write whose trial has failed, or that cannot have one. */
    WRITE_WITHOUT_TRIAL
  }

  private final SfOptions options;
  private final TableDescription replaced;
  private final List<TimeColumn> columns;
  private final Map<TimeColumn, Values> values;
  private final Optional<Bounds> trial;
  private final List<String> passedOver = new ArrayList<>();

  /**
   * Reads the rows' time columns.
   *
   * @param rows null if the table starts empty
   * @param replaced null if the table is new
   */
  public TimeChoice(
      FlatSchema flat,
      StructType frame,
      Dataset<?> rows,
      TableDescription replaced,
      Occasion occasion) {
    this.options = flat.options();
    this.replaced = replaced;
    List<TimeColumn> all =
        TimeColumn.of(flat, frame).stream()
            .sorted(Comparator.comparingInt(TimeChoice::rank))
            .toList();
    this.columns =
        occasion == Occasion.DEFINITION || all.stream().anyMatch(this::wasDesignated)
            ? all
            : amongKeys(all);
    boolean needsValues = rows != null && !columns.isEmpty() && !keepsServerTime();
    Optional<TimeColumn> lone =
        lone()
            .filter(this::isLoneTimestamp)
            .filter(column -> replaced == null || wasDesignated(column));
    boolean certain = lone.isPresent() && takesAnyValue();
    // Rows that a failed trial had left on disk would reach the table of the next attempt.
    boolean mayTry =
        needsValues && !certain && occasion == Occasion.WRITE && !options.commitOn().onDisk();
    this.trial =
        lone.filter(column -> mayTry && !column.kind().isNanos())
            .map(column -> bounds(column, flat, frame));
    this.values =
        needsValues && !certain && trial.isEmpty()
            ? TimeColumn.measure(columns, rows, options)
            : Map.of();
  }

  private List<TimeColumn> amongKeys(List<TimeColumn> all) {
    List<String> keys =
        options.list(
            options.isSet(SfOption.DEDUP_KEYS) ? SfOption.DEDUP_KEYS : SfOption.UPDATE_KEYS);
    if (all.isEmpty() || !ValueRules.areOfUser(keys)) {
      return all;
    }
    List<TimeColumn> named =
        all.stream()
            .filter(column -> keys.stream().anyMatch(column.name()::equalsIgnoreCase))
            .toList();
    if (named.isEmpty()) {
      throw OptionRules.missing(
              Cures.chooseTimeForKeys(options, keys, all.stream().map(TimeColumn::name).toList()))
          .with(Reason.SEVERAL_TIMESTAMPS);
    }
    return named;
  }

  /** What a write must watch to find out that a table's designated timestamp does not suit it. */
  public static Optional<Bounds> trialOf(
      TableDescription table, FlatSchema flat, StructType frame) {
    return TimeColumn.of(flat, frame).stream()
        .filter(column -> column.name().equalsIgnoreCase(table.designated().orElse(null)))
        .filter(column -> column.kind() != SparkType.LONG && !column.kind().isNanos())
        .map(column -> bounds(column, flat, frame))
        .findAny();
  }

  /** What the write must watch, if the choice rests on values that nobody has seen. */
  public Optional<Bounds> trial() {
    return trial;
  }

  private static Bounds bounds(TimeColumn column, FlatSchema flat, StructType frame) {
    SfOptions options = flat.options();
    ZoneId zone =
        column.kind() == SparkType.TIMESTAMP || column.kind() == SparkType.DATE
            ? ZoneOffset.UTC
            : ZoneId.of(options.get(SfOption.NTZ_ZONE));
    return new Bounds(
        options,
        frame,
        flat.schema().fieldIndex(column.name()),
        column.kind() == SparkType.DATE,
        wallMicros(Instant.EPOCH, zone),
        wallMicros(column.latest(), zone));
  }

  private static long wallMicros(Instant time, ZoneId zone) {
    return TimeUnit.SECONDS.toMicros(
        LocalDateTime.ofInstant(time, zone).toEpochSecond(ZoneOffset.UTC));
  }

  private boolean isLoneTimestamp(TimeColumn column) {
    return rank(column) == 0 && lone().equals(Optional.of(column));
  }

  /**
   * Dedup keys and a TTL use the designated timestamp to decide which rows stay. With either, the
   * choice of that column must not depend on the data.
   */
  private boolean decidesRows() {
    return Stream.of(SfOption.DEDUP_KEYS, SfOption.UPDATE_KEYS, SfOption.TTL)
        .anyMatch(options::isSet);
  }

  private boolean takesAnyValue() {
    return decidesRows() || options.is(SfOption.ON_ROW_ERROR, "dead_letter");
  }

  /** Timestamps come first, and dates last. */
  private static int rank(TimeColumn column) {
    return column.kind() == SparkType.DATE ? 2 : column.kind() == SparkType.LONG ? 1 : 0;
  }

  private boolean keepsServerTime() {
    return replaced != null && HiddenTime.isServers(replaced.designated());
  }

  /** The options with {@code timestamp} and {@code partition_by}. */
  public SfOptions options() {
    Optional<TimeColumn> chosen = keepsServerTime() ? Optional.empty() : choose();
    SfOptions all =
        options.with(SfOption.TIMESTAMP, chosen.map(TimeColumn::name).orElse(HiddenTime.COLUMN));
    boolean stated = options.isSet(SfOption.PARTITION_BY);
    return stated ? all : all.with(SfOption.PARTITION_BY, unit(chosen.orElse(null)));
  }

  private Optional<TimeColumn> choose() {
    Optional<TimeColumn> former = columns.stream().filter(this::wasDesignated).findAny();
    Optional<TimeColumn> obvious = former.or(this::lone);
    if (decidesRows() && obvious.isEmpty() && !columns.isEmpty()) {
      if (columns.size() > 1) {
        throw OptionRules.missing(
            ("%s has dedup_keys or a ttl, which depend on the designated timestamp, and its"
                 + " timestamp columns are %s. Name one in the option or table property timestamp,"
                 + " or with PARTITIONED BY (days(ts)); see `questdb-sf manual catalog`.")
                .formatted(options.target(), columns.stream().map(TimeColumn::name).toList()));
      }
      return Optional.of(columns.get(0));
    }
    if (obvious.isPresent() && (takesAnyValue() || passes(obvious.get(), fault(obvious.get())))) {
      return obvious;
    }
    return columns.stream()
        .filter(column -> !obvious.equals(Optional.of(column)))
        .filter(column -> passes(column, fault(column).or(() -> doubt(column))))
        .findFirst();
  }

  private boolean wasDesignated(TimeColumn column) {
    return replaced != null
        && replaced.designated().map(Names::fold).equals(Optional.of(Names.fold(column.name())));
  }

  /** The only timestamp, if there is one. */
  private Optional<TimeColumn> lone() {
    return columns.stream()
        .findFirst()
        .filter(first -> first.kind() != SparkType.DATE)
        .filter(first -> columns.size() == 1 || rank(columns.get(1)) > rank(first));
  }

  private boolean passes(TimeColumn column, Optional<String> objection) {
    objection.ifPresent(why -> passedOver.add("'" + column.name() + "' " + why));
    return objection.isEmpty();
  }

  private Optional<String> fault(TimeColumn column) {
    return Optional.ofNullable(values.get(column)).flatMap(column::fault);
  }

  /** Why a column that QuestDB would take is still no safe guess, if it is not. */
  private Optional<String> doubt(TimeColumn column) {
    Values found = values.get(column);
    if (found == null || found.rows() == 0) {
      return column.field().nullable() ? Optional.of("may get nulls") : Optional.empty();
    } else if (!found.repeatable()) {
      return Optional.of("may differ each time the query runs");
    } else if (overflows(found, ChronoUnit.YEARS)) {
      return Optional.of("spans too many years");
    }
    return Optional.empty();
  }

  private String unit(TimeColumn column) {
    Values found = column == null ? null : values.get(column);
    // The server takes only a TTL of whole partitions.
    boolean free = found != null && !options.isSet(SfOption.TTL) && !isLoneTimestamp(column);
    if (column == null ? keepsServerTime() : wasDesignated(column)) {
      String former = replaced.partitionBy();
      if (!free || !UNITS.containsKey(former) || !overflows(found, UNITS.get(former))) {
        return former;
      }
    }
    if (!free) {
      return options.get(SfOption.PARTITION_BY);
    }
    return fits(found, ChronoUnit.DAYS, FEW_PARTITIONS)
        ? "DAY"
        : fits(found, ChronoUnit.MONTHS, FEW_PARTITIONS) ? "MONTH" : "YEAR";
  }

  private static boolean fits(Values found, ChronoUnit unit, long partitions) {
    return found.partitions(unit) <= Math.max(partitions, found.rows() / PARTITION_ROWS);
  }

  private static boolean overflows(Values found, ChronoUnit unit) {
    return found.rows() > TOO_MANY_PARTITIONS && !fits(found, unit, TOO_MANY_PARTITIONS);
  }

  /** Says what was chosen. */
  public void log(SfOptions chosen) {
    warning(chosen)
        .ifPresentOrElse(
            found -> WarningLog.warn(LOG, found), () -> LOG.info("{}", describe(chosen)));
  }

  /**
   * The warning of the choice, unless the table keeps its column or has no other candidate.
   *
   * <p>The table exists when the user reads the advice, and no statement changes its designated
   * timestamp. So another column needs a new table. The hidden column alters no value.
   */
  public Optional<Warning> warning(SfOptions chosen) {
    String name = chosen.get(SfOption.TIMESTAMP);
    Optional<TimeColumn> column = columns.stream().filter(one -> one.name().equals(name)).findAny();
    if (column.isEmpty() || columns.size() == 1 || wasDesignated(column.get())) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.TIMESTAMP_CHOSEN,
            ("%s The candidates were %s. To confirm the choice, set the option or table property"
                    + " timestamp=%s. For another column, name that one, and write to a new table.")
                .formatted(
                    describe(chosen), columns.stream().map(TimeColumn::name).toList(), name)));
  }

  private String describe(SfOptions chosen) {
    String name = chosen.get(SfOption.TIMESTAMP);
    return "The designated timestamp of %s is %s, partitioned by %s%s."
        .formatted(
            chosen.target(),
            HiddenTime.isName(name)
                ? "the server's time, in the hidden column " + name
                : "column '" + name + "'",
            chosen.get(SfOption.PARTITION_BY),
            passedOver.isEmpty() ? "" : " (" + String.join("; ", passedOver) + ")");
  }
}
