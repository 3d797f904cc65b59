package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * The part of the {@link Oracle} that judges order. In a table with keys, the last row that a
 * process stores at a time must be of the latest batch that has stored one there.
 */
final class ArrivalOrder {
  record Row(long number, int writer, long batch) {}

  private record Place(ModelTable table, long time, int process) {}

  private final History history;
  private final Map<Place, List<Row>> arrivals = new LinkedHashMap<>();
  private final Set<Integer> ended = new HashSet<>();

  ArrivalOrder(History history) {
    this.history = history;
  }

  void stored(ModelTable table, long time, Row row) {
    Place place = new Place(table, time, row.writer % history.processes());
    arrivals.computeIfAbsent(place, key -> new ArrayList<>()).add(row);
  }

  void ended(int writer) {
    ended.add(writer);
  }

  /**
   * Describes each place whose last row is outdated. A resend begins with older rows, so it is no
   * fault if the newer row's writer has failed, or the server has refused it the second time.
   */
  List<String> stale(LongPredicate isLetter) {
    List<String> found = new ArrayList<>();
    arrivals.forEach((place, rows) -> {
      Row last = rows.get(rows.size() - 1);
      if (place.table.droppedAt < 0 && hasAlwaysHadKeys(place.table)) {
        rows.stream()
            .filter(row -> row.batch > last.batch)
            .filter(row -> row.writer != last.writer || !isCutShort(row, isLetter))
            .findFirst()
            .ifPresent(row -> found.add(last + " has replaced " + row));
      }
    });
    return found;
  }

  private boolean isCutShort(Row row, LongPredicate isLetter) {
    return ended.contains(row.writer) || isLetter.test(row.number);
  }

  /** A writer learns of new keys only with its next lookup. */
  private boolean hasAlwaysHadKeys(ModelTable table) {
    boolean followsKeyless =
        arrivals.keySet().stream()
            .map(Place::table)
            .filter(other -> other.id <= table.id && other.firstName().equals(table.firstName()))
            .flatMap(other -> other.schemas.stream())
            .anyMatch(schema -> schema.keys().isEmpty());
    return !followsKeyless;
  }
}
