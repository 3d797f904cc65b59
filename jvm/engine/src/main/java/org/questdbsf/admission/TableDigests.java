package org.questdbsf.admission;

import java.io.Serializable;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;

/**
 * What one process has just found of some tables, so that others need not ask. It does not describe
 * them: a receiver that knows a table differently must look it up itself.
 *
 * @param epochMillis when the answer came, by the clock of the process that asked
 * @param tables by lower-case name; one that is missing or changing matches no description
 */
public record TableDigests(Endpoint host, long epochMillis, Map<String, Digest> tables)
    implements Serializable {

  private static final int FEW_TABLES = 16;

  /** The digest of a table, and those parts of its state that it leaves out. */
  public record Digest(
      long value,
      ReadOnlyPartitions readOnly,
      long newestMicros,
      long applied,
      long logged,
      int columns)
      implements Serializable {}

  /**
   * Looks tables up.
   *
   * @param tables by lower-case name, whether each gets rows before the {@link
   *     ReadOnlyPartitions#horizon}
   * @param since how new the lookup must be, and {@code runBegan} its details; see {@link
   *     TableCache.Need}
   */
  public static TableDigests lookUp(
      SqlOverHttp sql, Endpoint host, Map<String, Boolean> tables, long since, long runBegan)
      throws SqlFailure, InterruptedException {
    return lookUp(sql, host, tables, since, runBegan, table -> {});
  }

  /** Also passes on the description of each table that exists. */
  public static TableDigests lookUp(
      SqlOverHttp sql,
      Endpoint host,
      Map<String, Boolean> tables,
      long since,
      long runBegan,
      Consumer<TableDescription> described)
      throws SqlFailure, InterruptedException {
    Clock clock = sql.context().clock();
    Set<String> backfilled =
        tables.keySet().stream().filter(tables::get).collect(Collectors.toSet());
    // A listing that another stream has made does not show keys, and they take a question each.
    Set<String> withKeys = tables.size() <= FEW_TABLES ? tables.keySet() : Set.of();
    var need =
        new TableCache.Need(TableCache.Purpose.FRAME, since, runBegan, withKeys, backfilled, true);
    TableCache.Lookup found = TableCache.of(sql, host).lookUp(tables.keySet(), need);
    Map<String, Digest> digests = new HashMap<>();
    found
        .tables()
        .forEach((name, state) -> {
          Optional.ofNullable(state.table()).ifPresent(described);
          TableCache.Log log = found.logs().get(name);
          long value = state.table() != null && log.settled() ? state.digest() : -1;
          digests.put(
              name,
              new Digest(
                  value,
                  state.readOnly(),
                  state.newestMicros(),
                  log.applied(),
                  log.logged(),
                  state.table() == null ? 0 : state.table().columns().size()));
        });
    long age = clock.nanoTime() - found.began() - found.nanos();
    return new TableDigests(
        host, clock.epochMillis() - TimeUnit.NANOSECONDS.toMillis(age), digests);
  }
}
