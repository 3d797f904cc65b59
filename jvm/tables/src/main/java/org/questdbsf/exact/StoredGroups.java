package org.questdbsf.exact;

import java.util.Collection;
import java.util.List;
import org.questdbsf.exact.Marker.State;
import org.questdbsf.metadata.TimeSpan;

/**
 * How much of a large append its table has.
 *
 * @param groups a marker for each group that may be stored, whose state is COMMITTED if it is
 */
record StoredGroups(Collection<Marker> groups) {
  long rows() {
    return committed(true).stream().mapToLong(Marker::rows).sum();
  }

  /** When the last marker was written, in the server's time. */
  long lastMicros() {
    return groups.stream().mapToLong(Marker::micros).max().orElse(0);
  }

  /** A sentence with the rows and their timestamps. */
  String describe(String table, long allRows) {
    List<Marker> inDoubt = committed(false);
    String stored =
        "Table '%s' has %s of the write's %s rows%s"
            .formatted(table, rows(), allRows, times(committed(true)));
    return inDoubt.isEmpty()
        ? stored + "."
        : "%s, and may have %s more%s."
            .formatted(stored, inDoubt.stream().mapToLong(Marker::rows).sum(), times(inDoubt));
  }

  private List<Marker> committed(boolean isCommitted) {
    return groups.stream().filter(one -> (one.state() == State.COMMITTED) == isCommitted).toList();
  }

  private static String times(List<Marker> markers) {
    TimeSpan all =
        markers.stream().map(one -> one.outline().times()).reduce(TimeSpan.NONE, TimeSpan::plus);
    if (all.isEmpty()) {
      return "";
    }
    return all.newestMicros() == Long.MAX_VALUE
        ? ", with timestamps from %s on".formatted(all.oldest())
        : ", with timestamps from %s to %s".formatted(all.oldest(), all.newest());
  }
}
