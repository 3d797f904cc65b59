package org.questdbsf.metadata;

import java.util.List;
import java.util.Set;
import org.questdbsf.qwp.Names;

/**
 * The partitioning that a Spark job has declared for a table. QuestDB partitions by time alone, so
 * it only decides which rows a dynamic overwrite replaces.
 *
 * @param entries in their declared order: folded column names, {@link #DATE} and {@link #TIME}
 */
public record Partitioning(List<String> entries) {
  public static final Partitioning NONE = new Partitioning(List.of());

  /** Stands for the designated timestamp if it holds dates. No column has such a name. */
  public static final String DATE = "(date)";

  /** Stands for a function of the designated timestamp, such as {@code days(ts)}. */
  public static final String TIME = "(time)";

  /** The columns that are compared by their values. */
  public List<String> columns() {
    return entries.stream().filter(entry -> !entry.equals(DATE) && !entry.equals(TIME)).toList();
  }

  /** Whether the periods of the designated timestamp are a part of it. */
  public boolean includesTime() {
    return columns().size() < entries.size();
  }

  /** Whether both put the same rows together. */
  public boolean isLike(Partitioning other) {
    return includesTime() == other.includesTime()
        && Set.copyOf(columns()).equals(Set.copyOf(other.columns()));
  }

  /** The columns that were dropped, or renamed without the connector. */
  public List<String> missingIn(TableDescription table) {
    return columns().stream().filter(column -> table.columnType(column).isEmpty()).toList();
  }

  Partitioning renamed(String from, String to) {
    return new Partitioning(
        entries.stream()
            .map(entry -> entry.equals(Names.fold(from)) ? Names.fold(to) : entry)
            .toList());
  }

  /** The column of each entry, as a table spells it. */
  public List<String> namesIn(TableDescription table) {
    return entries.stream()
        .map(entry -> columns().contains(entry) ? entry : table.designated().orElse(entry))
        .map(name ->
            table.columns().keySet().stream()
                .filter(own -> Names.fold(own).equals(Names.fold(name)))
                .findAny()
                .orElse(name))
        .toList();
  }
}
