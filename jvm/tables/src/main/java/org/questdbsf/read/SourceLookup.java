package org.questdbsf.read;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.QueryTypes;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.Names;
import org.questdbsf.swap.SwapNames;

/** Asks a server what a {@link ReadSource} is now: its columns, their types, and its floors. */
public final class SourceLookup {
  /** The designated timestamp of a table that a server creates for a writer's row. */
  private static final String DEFAULT_TIMESTAMP = "timestamp";

  /**
   * A source as a read finds it.
   *
   * @param floors see {@link CursorSettings}; empty for a view or a query that was not waited for
   * @param bases see {@link Watched}; empty unless materialized views were waited for
   */
  public record Current(TableState state, Map<String, Long> floors, Set<String> bases) {}

  /** What decides the schema of a read. */
  public record Loaded(TableDescription table, Map<String, RecordedType> recorded) {}

  private final ReadSource source;
  private final SqlOverHttp sql;
  private final Endpoint host;

  private SourceLookup(ReadSource source, SqlOverHttp sql, Endpoint host) {
    this.source = source;
    this.sql = sql;
    this.host = host;
  }

  /**
   * Asks a server for the columns and their recorded types, all of one table even if an overwrite
   * runs meanwhile.
   *
   * @param waits as for {@link #current}
   * @throws SfException TABLE_MISSING, or an error of {@link ServerTables}
   */
  public static Loaded load(
      ReadSource source, ServerTables server, boolean waits, boolean withTypes) {
    return SwapRetry.run(
        source,
        server,
        () ->
            server.run((sql, host) -> new SourceLookup(source, sql, host).load(waits, withTypes)));
  }

  private Loaded load(boolean waits, boolean withTypes) throws SqlFailure, InterruptedException {
    for (int swaps = 0; ; swaps++) {
      TableState state = evenIfSuspended(waits);
      TableDescription table = state.table();
      if (withTypes && source.name() == null) {
        return new Loaded(table, QueryTypes.of(sql, host, source.from(), table.columns()));
      } else if (withTypes && table.kind() == TableDescription.Kind.VIEW) {
        return new Loaded(table, QueryTypes.ofView(sql, host, table));
      }
      Map<String, RecordedType> types = withTypes ? state.recorded() : Map.of();
      // The check costs a request. So it is made only if the types take a statement of their own,
      // or if this may be a table that has the name only between the renames of a swap.
      boolean isInDoubt =
          table.kind() == TableDescription.Kind.TABLE
              && (types == null || table.designated().equals(Optional.of(DEFAULT_TIMESTAMP)));
      Loaded loaded = new Loaded(table, types == null ? RecordedTypes.of(sql, host, table) : types);
      if (!isInDoubt || swaps == SwapRetry.MAX_REPEATS || hasName(table)) {
        return loaded;
      }
    }
  }

  private boolean hasName(TableDescription table) throws SqlFailure, InterruptedException {
    String name = source.name();
    Long id = SwapRetry.await(sql, host, name).ids().get(Names.fold(name));
    return id != null && id == table.id();
  }

  /** A suspended table still has a schema; its scans fail. */
  private TableState evenIfSuspended(boolean waits) throws SqlFailure, InterruptedException {
    try {
      return current(waits).state();
    } catch (SfException e) {
      if (e.code() != ErrorCode.TABLE_SUSPENDED) {
        throw e;
      }
      return current(false).state();
    }
  }

  /**
   * Asks a server what a source is now. A query is described as a table without a name.
   *
   * @param waits whether to wait for acknowledged changes, which may also add a column or an index
   * @throws SfException TABLE_MISSING or TABLE_SUSPENDED
   */
  public static Current current(ReadSource source, SqlOverHttp sql, Endpoint host, boolean waits)
      throws SqlFailure, InterruptedException {
    return new SourceLookup(source, sql, host).current(waits);
  }

  /** As {@link #current}, for a scan that waits: it also waits for materialized and live views. */
  public static Current refreshed(ReadSource source, SourceWait views)
      throws SqlFailure, InterruptedException {
    return new SourceLookup(source, views.sql(), views.host()).current(true, views);
  }

  private Current current(boolean waits) throws SqlFailure, InterruptedException {
    return current(waits, null);
  }

  /** Waits for refreshes only if {@code views} is given. */
  private Current current(boolean waits, SourceWait views) throws SqlFailure, InterruptedException {
    String name = source.name();
    if (name == null) {
      SourceTables behind = waits ? tablesBehind(views) : null;
      Map<String, Long> floors = waits ? behind.awaitApplied(sql, host) : Map.of();
      SqlResult header = sql.queryAside(host, "SELECT * FROM " + source.from() + " LIMIT 0");
      Map<String, String> types = new LinkedHashMap<>();
      for (int i = 0; i < header.columns().size(); i++) {
        types.put(header.columns().get(i), header.types().get(i));
      }
      TableState state = TableState.of(TableDescription.ofQuery(types), null);
      return new Current(state, floors, waits ? behind.bases() : Set.of());
    }
    String key = Names.fold(name);
    TableCache.Lookup lookup = TableCache.of(sql, host).lookUpForRead(key, SwapNames.prefix(name));
    TableState state = lookup.tables().get(key).orThrow();
    if (state.table() == null) {
      throw new SfException(
          ErrorCode.TABLE_MISSING,
          "table '%s' does not exist on %s; correct the name, or set query for a SELECT."
              .formatted(name, host));
    }
    if (state.table().kind() == TableDescription.Kind.VIEW) {
      if (!waits) {
        return new Current(state, Map.of(), Set.of());
      }
      SourceTables behind = tablesBehind(views);
      Map<String, Long> floors = behind.awaitApplied(sql, host);
      return new Current(current(false).state(), floors, behind.bases());
    }
    if (views != null && state.table().kind() != TableDescription.Kind.TABLE) {
      Set<String> bases = views.await(List.of(key));
      Current now = current(waits);
      return new Current(now.state(), now.floors(), bases);
    }
    String table = state.table().name();
    TableCache.Log log = lookup.logs().get(key);
    if (waits && !state.settled()) {
      ServerTables.awaitApplied(sql, host, table, ServerTables.TIMEOUT_MILLIS);
      state = current(false).state();
    }
    long floor = waits ? log.logged() : log.applied();
    return new Current(state, floor > 0 ? Map.of(table, floor) : Map.of(), Set.of());
  }

  private SourceTables tablesBehind(SourceWait views) throws SqlFailure, InterruptedException {
    SourceTables tables = SourceTables.of(source, sql, host);
    return views == null ? tables : tables.afterRefresh(views);
  }
}
