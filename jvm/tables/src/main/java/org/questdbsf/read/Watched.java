package org.questdbsf.read;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.recovery.RewriteWatch;

/**
 * What must be complete whenever a query of a read begins. All names are in lower case.
 *
 * @param names the tables and views behind the read
 * @param edges those of the time ranges that it reads of them
 * @param views the materialized views among the names
 * @param bases the tables and views from which these are computed
 */
public record Watched(Set<String> names, List<Instant> edges, Set<String> views, Set<String> bases)
    implements Serializable {
  /** For a read that takes whatever is there. */
  public static final Watched NOTHING = new Watched(Set.of(), List.of(), Set.of(), Set.of());

  /** Copies the collections, so that they can be serialized. */
  public Watched {
    names = Set.copyOf(names);
    edges = List.copyOf(edges);
    views = Set.copyOf(views);
    bases = Set.copyOf(bases);
  }

  /** Some time ranges of one table. */
  public static Watched ofTable(String name, TimeRanges times) {
    return new Watched(Set.of(Names.fold(name)), times.edges(), Set.of(), Set.of());
  }

  /** All rows behind a view or a query. */
  public static Watched of(SourceTables behind, Set<String> bases) {
    return new Watched(behind.names(), TimeRanges.all().edges(), behind.materialized(), bases);
  }

  /** A watch of the writes that replace these rows. */
  public RewriteWatch rewrites(Runnable cancellation) {
    return new RewriteWatch(names, new TimeRanges(edges), bases, cancellation);
  }
}
