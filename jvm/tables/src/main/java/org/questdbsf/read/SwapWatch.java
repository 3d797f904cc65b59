package org.questdbsf.read;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.Endpoint;
import org.slf4j.Logger;

/**
 * Keeps a {@link SelectCursor} from mixing the rows of two tables.
 *
 * <p>An overwrite may pass a name to another table at any time, but a running query keeps the table
 * that it has opened, even if that is dropped. So this class notes which table has the name before
 * each query, and confirms that before the cursor hands out the query's first rows. Until it has
 * handed out any, the cursor starts over after a swap, if the read's {@link TableChoice} allows the
 * new table. The same two lookups serve the {@link ReadFloors} and the {@link ReadGuard}.
 */
final class SwapWatch {
  private static final Logger LOG = EscapingLogger.of(SelectCursor.class);

  private final Select select;
  private final CursorSettings settings;
  private final ReadServers servers;
  private final ReadPosition position;
  private final ReadFloors floors;
  private final ReadGuard guard;
  private final SwapRetry retry;

  private TableChoice choice;
  private Endpoint host; // of the last query

  /** The identity of each table when the running query began; empty once that is confirmed. */
  private Map<String, String> unconfirmed = Map.of();

  private String identity; // of the select's table at that time; null if one query reads all
  private boolean hasTriedToConfirm;
  private boolean isReplaced; // so only the running query can still read the table
  private int restarts;

  /** Takes the choice of all cursors of the read, or null. */
  SwapWatch(
      Select select,
      CursorSettings settings,
      ReadServers servers,
      ReadPosition position,
      TableChoice shared) {
    this.select = select;
    this.settings = settings;
    this.servers = servers;
    this.position = position;
    this.choice = shared == null ? TableChoice.alone(settings.identity()) : shared;
    this.retry = new SwapRetry(() -> sourceOf(select));
    this.floors = new ReadFloors(settings.floors());
    this.guard = new ReadGuard(settings, servers.retry().cancellation());
  }

  private static ReadSource sourceOf(Select select) {
    return select.table() == null
        ? ReadSource.query(select.from())
        : ReadSource.named(select.table());
  }

  /**
   * Looks the tables up on a query's connection, until the query may be sent.
   *
   * @param versions gets each version of the select's table, if several queries may read that
   */
  void beforeQuery(RunningQuery query, Endpoint host, Consumer<TableVersion> versions)
      throws QueryInterrupted, InterruptedException {
    this.host = host;
    ServerTables server = server();
    hasTriedToConfirm = false;
    unconfirmed = Map.of();
    identity = position.isContinued() ? identity : null;
    do {
      lookUpTables(query, server, versions);
    } while (guard.holdsBack(floors, server));
  }

  private void lookUpTables(
      RunningQuery query, ServerTables server, Consumer<TableVersion> versions)
      throws QueryInterrupted, InterruptedException {
    boolean oneOfMany = settings.identity() != null;
    if (oneOfMany || position.isOrdered()) {
      choice = oneOfMany || position.isContinued() ? choice : TableChoice.alone(null);
      boolean wholeLog = settings.awaitsWal() && !position.isContinued();
      TableVersion now = floors.await(select.table(), wholeLog, query, server);
      if ((oneOfMany && now.equals(TableVersion.NONE)) || !choice.admits(now.identity())) {
        throw replaced();
      }
      identity = now.identity();
      unconfirmed = Map.of(select.table(), identity);
      versions.accept(now);
    } else {
      String watched = settings.watched().names().isEmpty() ? null : select.table();
      unconfirmed = floors.awaitAll(watched, query, server);
    }
  }

  /**
   * Returns true if the rows that have arrived may be handed out, and false if the cursor must
   * start over. If the server does not tell now, the question is repeated after the last row.
   *
   * @param query is used only if it is complete
   * @throws SfException READ_INTERRUPTED
   */
  boolean confirm(RunningQuery query, boolean isComplete) throws InterruptedException {
    if (hasTriedToConfirm && !isComplete) {
      return true;
    }
    hasTriedToConfirm = true;
    boolean isSame = true;
    Set<String> claimTables = null;
    Map<String, String> open = new HashMap<>();
    for (Map.Entry<String, String> before : unconfirmed.entrySet()) {
      String table = before.getKey();
      var now = isComplete ? Optional.of(lookUpAtEnd(query, table)) : lookUpMeanwhile(table);
      if (now.isEmpty()) {
        open.put(table, before.getValue());
      } else {
        isSame &= now.get().version().identity().equals(before.getValue());
        claimTables = claimTables == null ? now.get().claimTables() : claimTables;
      }
    }
    unconfirmed = open;
    boolean canRepeat = !position.hasAdvanced();
    if (claimTables != null && guard.mustRepeat(claimTables, canRepeat, server())) {
      restarts++;
      return false;
    }
    boolean mayStartOver = position.rows() == 0 && restarts < SwapRetry.MAX_REPEATS;
    // One query has the rows of one table. So a slow one need not outrun frequent overwrites.
    boolean isWholeRead = settings.identity() == null && !position.isContinued();
    if ((isSame || (isWholeRead && !mayStartOver)) && (identity == null || choice.take(identity))) {
      return true;
    }
    if (!mayStartOver) {
      throw replaced();
    }
    restarts++;
    return false;
  }

  /**
   * Returns if a swap explains a query's failure, and the cursor may start over. Otherwise throws
   * that failure, or a better explanation.
   */
  void requireSwapBehind(SfException failure) {
    boolean isAtStart = position.rows() == 0;
    if (!isAtStart || !retry.shouldRepeat(failure, server())) {
      String now = identity == null ? null : versionNow().identity();
      if (now == null || now.equals(identity)) {
        throw failure;
      }
      if (!isAtStart || now.isEmpty() || restarts == SwapRetry.MAX_REPEATS) {
        throw replaced();
      }
    }
    restarts++;
  }

  /** False once the table that the cursor has rows of is known to have lost its name. */
  boolean keepsItsName() {
    if (!isReplaced && position.rows() > 0) {
      isReplaced =
          lookUpMeanwhile(select.table())
              .filter(now -> !now.version().identity().equals(identity))
              .isPresent();
    }
    return !isReplaced;
  }

  /** The version of the table that has the select's name now. */
  TableVersion versionNow() {
    return NameLookup.bySql(select.table(), server()).version();
  }

  /** All rows have arrived, so a failure of their connection no longer matters. */
  private NameLookup lookUpAtEnd(RunningQuery query, String table) throws InterruptedException {
    try {
      return query.lookUp(table);
    } catch (QueryInterrupted | SfException e) {
      return NameLookup.bySql(table, server());
    }
  }

  /** Asks beside the running query, which must not wait for that; empty if there is no answer. */
  private Optional<NameLookup> lookUpMeanwhile(String table) {
    try {
      return Optional.of(NameLookup.bySql(table, new ServerTables(servers.sql(), List.of(host))));
    } catch (SfException e) {
      LOG.debug("Cannot tell yet whether table '{}' was overwritten.", table, e);
      return Optional.empty();
    }
  }

  private ServerTables server() {
    return servers.only(host).tables();
  }

  private SfException replaced() {
    String advice =
        settings.identity() == null
            ? ""
            : " If other jobs overwrite the table, read it with tasks=1, because a single query"
                + " keeps its table.";
    return new SfException(
        ErrorCode.READ_INTERRUPTED,
        "it was dropped, renamed or overwritten since this read began, and the rows of two tables"
            + " must not be mixed. Load it again."
            + advice);
  }
}
