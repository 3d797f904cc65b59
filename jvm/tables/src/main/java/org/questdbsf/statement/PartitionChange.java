package org.questdbsf.statement;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableEntry;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * Finds which partitions a statement selects, and what QuestDB has skipped of it, by comparing the
 * table's partitions before and after it. A WAL table stops at the first partition that it cannot
 * change, and reports no error.
 *
 * @param list the partitions that the statement names; empty if it has a condition
 * @param condition null if it has a list
 */
record PartitionChange(String table, Action action, List<String> list, String condition) {
  enum Action {
    DROP("dropped"),
    /** Takes the names of a split partition's parts, and goes on after a missing one. */
    FORCE_DROP("dropped"),
    DETACH("detached"),
    ATTACH("attached"),
    CONVERT_TO_PARQUET("converted"),
    CONVERT_TO_NATIVE("converted");

    private final String done;

    Action(String done) {
      this.done = done;
    }
  }

  private static final Pattern CLAUSE =
      Pattern.compile(
          "(drop|force drop|detach|attach|convert) partition( to parquet| to native)?"
              + " (list|where) ");

  /** The length of a partition's name. The parts of a split partition have longer ones. */
  private static final Map<String, Integer> NAME_LENGTHS =
      Map.of("YEAR", 4, "MONTH", 7, "WEEK", 8, "DAY", 10, "HOUR", 13);

  private static final int NAMES_SHOWN = 5;

  /**
   * The sum of a partition's parts.
   *
   * @param matches whether the statement's condition is known to include it
   * @param mayMatch whether it does, or could not be evaluated
   */
  record Partition(
      long rows, boolean hasParquet, boolean hasNative, boolean matches, boolean mayMatch) {
    Partition plus(Partition other) {
      return new Partition(
          rows + other.rows,
          hasParquet || other.hasParquet,
          hasNative || other.hasNative,
          matches || other.matches,
          mayMatch || other.mayMatch);
    }
  }

  /**
   * A table's attached partitions by name.
   *
   * @param unit such as DAY; empty if there is no partition
   */
  record Listing(String unit, Map<String, Partition> partitions) {
    /** The oldest first. */
    List<String> withRows() {
      return partitions.keySet().stream()
          .filter(name -> partitions.get(name).rows > 0)
          .sorted()
          .toList();
    }
  }

  /** Empty for any other statement. */
  static Optional<PartitionChange> of(StatementText statement) {
    if (!statement.isAlter()) {
      return Optional.empty();
    }
    String clause = String.join(" ", statement.clause());
    Matcher found = CLAUSE.matcher(clause);
    if (!found.lookingAt()) {
      return Optional.empty();
    }
    String words = found.group(1) + (found.group(2) == null ? "" : found.group(2));
    List<String> list = new ArrayList<>();
    if (found.group(3).equals("list")) {
      for (String name :
          clause.substring(found.end()).replaceFirst(" with .*", "").split(",", -1)) {
        list.add(name.replaceAll("['\"` ]", "").toUpperCase(Locale.ROOT));
      }
    }
    return Arrays.stream(Action.values())
        .filter(action -> action.name().replace('_', ' ').equalsIgnoreCase(words))
        .findFirst()
        .map(action ->
            new PartitionChange(
                statement.target().tables().get(0),
                action,
                list,
                statement.condition().orElse(null)));
  }

  /**
   * As {@link #look}, and lets the server apply the condition as the statement will: to the start
   * of each partition, under the name of the designated timestamp.
   */
  Optional<Listing> lookBefore(SqlOverHttp sql, Endpoint host, Optional<TableEntry> entry)
      throws InterruptedException {
    String time = entry.flatMap(TableEntry::designated).orElse(null);
    if (condition == null || time == null || !NAME_LENGTHS.containsKey(entry.get().partitionBy())) {
      return look(sql, host);
    }
    String query =
        ("SELECT sf_unit, sf_name, sf_rows, sf_parquet, %1$s IS NOT NULL AND (%2$s) FROM (SELECT"
                + " partitionBy sf_unit, name sf_name, numRows sf_rows, isParquet sf_parquet,"
                + " date_trunc('%3$s', minTimestamp) %1$s FROM %4$s WHERE attached)")
            .formatted(
                Sql.identifier(time),
                condition,
                entry.get().partitionBy().toLowerCase(Locale.ROOT),
                Sql.call("table_partitions", table));
    Optional<Listing> listing = listing(sql, host, query);
    return listing.isPresent() ? listing : look(sql, host);
  }

  /** Empty if the server does not tell. */
  Optional<Listing> look(SqlOverHttp sql, Endpoint host) throws InterruptedException {
    String query =
        "SELECT partitionBy, name, numRows, isParquet FROM %s WHERE attached"
            .formatted(Sql.call("table_partitions", table));
    return listing(sql, host, query);
  }

  private static Optional<Listing> listing(SqlOverHttp sql, Endpoint host, String query)
      throws InterruptedException {
    List<List<Object>> rows;
    try {
      rows = sql.lookUp(host, query, true).rows();
    } catch (SqlFailure e) {
      return Optional.empty();
    }
    String unit = rows.isEmpty() ? "" : (String) rows.get(0).get(0);
    Map<String, Partition> partitions = new HashMap<>();
    for (List<Object> row : rows) {
      boolean isParquet = Boolean.TRUE.equals(row.get(3));
      boolean matches = row.size() > 4 && Boolean.TRUE.equals(row.get(4));
      boolean mayMatch = matches || row.size() < 5;
      Partition part = new Partition((Long) row.get(2), isParquet, !isParquet, matches, mayMatch);
      partitions.merge(name((String) row.get(1), unit), part, Partition::plus);
    }
    return Optional.of(new Listing(unit, partitions));
  }

  /**
   * The error, if the server has left something undone. A missing partition alone is none, so that
   * a statement can run again.
   *
   * @param isOutdated whether the table applied other transactions between {@code before} and the
   *     statement, which may have added partitions
   */
  Optional<SfException> skipped(Listing before, boolean isOutdated, Listing after) {
    String unit = before.unit.isEmpty() ? after.unit : before.unit;
    List<String> named = list.stream().map(given -> name(given, unit)).distinct().toList();
    if (list.isEmpty() || action == Action.FORCE_DROP) {
      // A conversion by condition is never an error: it changes no row.
      boolean hadWork =
          (action == Action.DROP || action == Action.DETACH)
              ? before.partitions.values().stream().anyMatch(Partition::matches)
              : named.stream().anyMatch(before.partitions::containsKey);
      boolean hasChanged =
          before.partitions.keySet().stream()
              .anyMatch(name -> changed(before.partitions.get(name), after.partitions.get(name)));
      return hadWork && !hasChanged && !isOutdated
          ? error("no partition was " + action.done)
          : Optional.empty();
    }
    List<String> missing = new ArrayList<>();
    List<String> unchanged = new ArrayList<>();
    for (String name : named) {
      Partition old = before.partitions.get(name);
      Partition now = after.partitions.get(name);
      if (old == null && now == null && action != Action.ATTACH) {
        missing.add(name);
      } else if (!changed(old, now) && !hasFormat(now)) {
        unchanged.add(name);
      }
    }
    if (unchanged.isEmpty()) {
      return Optional.empty();
    }
    String notFound = missing.isEmpty() || isOutdated ? "" : "not found: " + names(missing) + "; ";
    return error("%snot %s: %s".formatted(notFound, action.done, names(unchanged)));
  }

  /** Whether the statement removes partitions from its table. */
  boolean removes() {
    return EnumSet.of(Action.DROP, Action.FORCE_DROP, Action.DETACH).contains(action);
  }

  /** The names of the partitions with rows that the statement may select, the oldest first. */
  List<String> selected(Listing before) {
    List<String> listed = list.stream().map(given -> name(given, before.unit)).toList();
    return before.withRows().stream()
        .filter(
            name -> list.isEmpty() ? before.partitions.get(name).mayMatch : listed.contains(name))
        .toList();
  }

  /** A live feed may write to a partition again as soon as it is gone. Null stands for absent. */
  private boolean changed(Partition old, Partition now) {
    return switch (action) {
      case DROP, FORCE_DROP, DETACH -> old != null && (now == null || now.rows < old.rows);
      case ATTACH -> now != null;
      case CONVERT_TO_PARQUET, CONVERT_TO_NATIVE -> hasFormat(now) && !hasFormat(old);
    };
  }

  private boolean hasFormat(Partition partition) {
    return partition != null
        && (action == Action.CONVERT_TO_PARQUET && !partition.hasNative
            || action == Action.CONVERT_TO_NATIVE && !partition.hasParquet);
  }

  private Optional<SfException> error(String finding) {
    return Optional.of(
        new SfException(
            ErrorCode.QUERY_FAILED,
            ("QuestDB accepted the statement on table '%s', but skipped partitions (%s). It stops"
                    + " at the first partition that it cannot change, and keeps the changes before"
                    + " that. To see which partitions remain, run SHOW PARTITIONS FROM %s.")
                .formatted(table, finding, Sql.identifier(table))));
  }

  private static String names(List<String> names) {
    String shown = names.stream().limit(NAMES_SHOWN).collect(Collectors.joining(", "));
    return shown
        + (names.size() > NAMES_SHOWN ? " and " + (names.size() - NAMES_SHOWN) + " more" : "");
  }

  /** The name of the partition that a name or a timestamp belongs to. */
  private static String name(String given, String unit) {
    String name = given;
    if (unit.equals("WEEK") && !given.contains("W")) {
      try {
        LocalDate day = LocalDate.parse(given.split("T", -1)[0]);
        name = DateTimeFormatter.ISO_WEEK_DATE.format(day);
      } catch (DateTimeException e) {
        return given;
      }
    }
    return name.substring(
        0, Math.min(name.length(), NAME_LENGTHS.getOrDefault(unit, name.length())));
  }
}
