package org.questdbsf.staged.recovery;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Numbering;

/**
 * Maps the columns of a dead write's staging table to those of its target, which may have been
 * altered since. An added column has no values to restore, and a dropped one needs none.
 *
 * <p>A renamed column keeps its place, and an added one comes last. So a new name is a rename if it
 * stands before a column that both tables have. After the last such column, a rename looks like a
 * drop and an addition, unless the target's WAL shows only one schema change. Any other order means
 * that a name has passed to another column.
 */
final class StagedColumns {
  /** In {@link #select}: 1 for a survivor, and 0 for a new row. */
  static final String SURVIVES = "_staged_survives";

  private static final Set<String> TEXTS = Set.of("SYMBOL", "STRING", "VARCHAR");
  private static final Set<String> NUMBERS =
      Set.of("BYTE", "SHORT", "INT", "LONG", "FLOAT", "DOUBLE");

  private final TableDescription target;
  private final TableDescription staging;
  private final boolean isNumbered;

  /** The staging table's column for each column of the target that has one. */
  private final Map<String, String> sources = new LinkedHashMap<>();

  /** A column of the staging table, and one of the target that may be the same; or null. */
  private Map.Entry<String, String> possibleRename;

  private boolean hasReusedName;

  static StagedColumns of(StagingSql db, TableDescription target, TableDescription staging)
      throws SqlFailure, InterruptedException {
    StagedColumns columns = new StagedColumns(target, staging);
    if (columns.possibleRename != null
        && WalMetadata.changesSinceCreationOf(db.sql(), db.host(), target, staging) == 1) {
      columns.sources.put(columns.possibleRename.getValue(), columns.possibleRename.getKey());
      columns.possibleRename = null;
    }
    return columns;
  }

  private StagedColumns(TableDescription target, TableDescription staging) {
    this.target = target;
    this.staging = staging;
    this.isNumbered =
        staging.columnType(Numbering.COLUMN).isPresent()
            && target.columnType(Numbering.COLUMN).isEmpty();
    List<String> staged = new ArrayList<>(staging.columns().keySet());
    staged.removeIf(name -> isNumbered && name.equals(Numbering.COLUMN));
    List<String> folded = staged.stream().map(Names::fold).toList();
    List<String> unknown = new ArrayList<>();
    int next = 0;
    for (String name : target.columns().keySet()) {
      int at = folded.indexOf(Names.fold(name));
      if (at < 0) {
        unknown.add(name);
        continue;
      }
      List<String> gone = gone(staged.subList(Math.min(next, at), at));
      hasReusedName |= at < next || unknown.size() > gone.size();
      for (int i = 0; gone.size() == unknown.size() && i < gone.size(); i++) {
        sources.put(unknown.get(i), gone.get(i));
      }
      sources.put(name, staged.get(at));
      unknown.clear();
      next = Math.max(next, at + 1);
    }
    sources.putIfAbsent(target.designated().orElseThrow(), staging.designated().orElseThrow());
    List<String> left = staged.stream().filter(name -> !sources.containsValue(name)).toList();
    List<String> added =
        target.columns().keySet().stream().filter(name -> !sources.containsKey(name)).toList();
    if (!left.isEmpty() && !added.isEmpty()) {
      possibleRename = Map.entry(left.get(0), added.get(0));
    }
  }

  private List<String> gone(List<String> staged) {
    return staged.stream().filter(name -> target.columnType(name).isEmpty()).toList();
  }

  TableDescription staging() {
    return staging;
  }

  /** The target, with only the columns that have staged values. */
  TableDescription target() {
    Map<String, String> columns = new LinkedHashMap<>(target.columns());
    columns.keySet().retainAll(sources.keySet());
    return target.withColumns(columns);
  }

  /** A column that only the staging table has, and one that only the target has. */
  Optional<Map.Entry<String, String>> possibleRename() {
    return Optional.ofNullable(possibleRename);
  }

  /** Whether a name that both tables have may stand for different columns. */
  boolean hasReusedName() {
    return hasReusedName;
  }

  /**
   * Whether the target has had two schema changes that its columns do not show. A last column that
   * was dropped and added again looks like that, and so does one that was added and dropped.
   */
  boolean hasHiddenChanges(StagingSql db) throws SqlFailure, InterruptedException {
    long added = target.columns().size() - sources.size();
    long dropped = staging.columns().size() - (isNumbered ? 1 : 0) - sources.size();
    long renamed =
        sources.keySet().stream().filter(name -> !name.equals(sources.get(name))).count();
    long converted =
        sources.keySet().stream()
            .filter(name -> !target.columns().get(name).equals(stagedType(name)))
            .count();
    try {
      long changes = WalMetadata.changesSinceCreationOf(db.sql(), db.host(), target, staging);
      return changes >= added + dropped + renamed + converted + 2;
    } catch (SqlFailure e) {
      if (!e.isStatementError() && !e.isDenied()) {
        throw e;
      }
      return false;
    }
  }

  /** Whether rows are identified by their deduplication keys, and not by all their values. */
  boolean hasKeys() {
    return !target.dedupKeys().isEmpty() && sources.keySet().containsAll(target.dedupKeys());
  }

  /** Whether an insert sorts survivors with equal timestamps by their keys. */
  boolean sortsTies() {
    return isNumbered && hasKeys() && target.dedupKeys().size() > 1;
  }

  /** The target's deduplication keys that have staged values. */
  List<String> stagedKeys() {
    return target.dedupKeys().stream().filter(sources::containsKey).toList();
  }

  /** Whether the target may merge staged rows that it kept apart before it was altered. */
  boolean mayHaveStricterKeys() {
    List<String> before = new ArrayList<>(staging.dedupKeys());
    before.remove(Numbering.COLUMN);
    // The staging table of a table without keys has the timestamp as a key too.
    return !target.dedupKeys().isEmpty()
        && (before.size() < 2
            || !stagedKeys().stream().map(sources::get).toList().containsAll(before));
  }

  /** The SQL for what identifies a row of the target, or of {@link #select}, with the alias s. */
  String hash() {
    return Checksums.hash(target, hasKeys() ? target.dedupKeys() : sources.keySet());
  }

  boolean hasSurvivors(StagingSql db, TimeRanges times) throws SqlFailure, InterruptedException {
    return isNumbered
        && !times.isEmpty()
        && !db.readAfterReplay("SELECT 1 FROM %s LIMIT 1".formatted(survivors(times))).isEmpty();
  }

  /** Call this only for a staging table that has survivors, and so numbers its rows. */
  boolean hasNewRows(StagingSql db, TimeRanges times) throws SqlFailure, InterruptedException {
    String query =
        "SELECT 1 FROM %s WHERE %s AND %s >= 0 LIMIT 1"
            .formatted(identifier(staging.name()), times.sql(staging), Numbering.COLUMN);
    return !db.readAfterReplay(query).isEmpty();
  }

  /** As {@link #select}, for only the survivors. */
  String selectSurvivors(TimeRanges times) {
    return "SELECT %s FROM %s".formatted(values(), survivors(times));
  }

  /** As {@link #selectSurvivors}, with the numbers that give their original order. */
  String selectNumberedSurvivors(TimeRanges times) {
    return "SELECT %s, s.%s FROM %s".formatted(values(), Numbering.COLUMN, survivors(times));
  }

  private String survivors(TimeRanges times) {
    return "%s s WHERE %s"
        .formatted(identifier(staging.name()), Numbering.survivorsIn(times).sql(staging));
  }

  private String values() {
    return sources.keySet().stream()
        .map(column -> value(column) + " " + identifier(column))
        .collect(Collectors.joining(","));
  }

  /** The SQL for a staged value, as the type that its column of the target has now. */
  private String value(String column) {
    String stored = NewRows.columnSql(sources.get(column));
    String type = target.columns().get(column);
    return type.equals(stagedType(column)) ? stored : "cast(%s AS %s)".formatted(stored, type);
  }

  private String stagedType(String column) {
    return staging.columns().get(sources.get(column));
  }

  /** A query for the staged rows of some times, with the target's names and types. */
  String select(NewRows rows, TimeRanges times) {
    String survives =
        isNumbered ? "CASE WHEN %s < 0 THEN 1 ELSE 0 END".formatted(Numbering.COLUMN) : "0";
    return "SELECT %s, %s %s FROM %s"
        .formatted(values(), survives, SURVIVES, rows.stagingFromClause(staging, times));
  }

  /** A column of the target whose new type may not hold each staged value exactly. */
  Optional<String> findInexact(StagingSql db, NewRows rows)
      throws SqlFailure, InterruptedException {
    for (String column : sources.keySet()) {
      List<String> types = List.of(stagedType(column), target.columns().get(column));
      if (types.get(0).equals(types.get(1)) || TEXTS.containsAll(types)) {
        continue;
      }
      // Compared as text, because the server compares floating-point numbers with a tolerance.
      String changed =
          ("(SELECT cast(cast(%s AS %s) AS varchar) a, cast(%s AS varchar) b FROM %s)"
                  + " WHERE coalesce(a, '') != coalesce(b, '')")
              .formatted(
                  value(column),
                  types.get(0),
                  NewRows.columnSql(sources.get(column)),
                  rows.stagingFromClause(staging, TimeRanges.all()));
      if (!NUMBERS.containsAll(types) || db.counts().countFrom(changed) > 0) {
        return Optional.of(column);
      }
    }
    return Optional.empty();
  }
}
