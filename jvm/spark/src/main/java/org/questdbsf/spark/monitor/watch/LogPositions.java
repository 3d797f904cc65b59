package org.questdbsf.spark.monitor.watch;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.monitor.state.WrittenTables.OnServer;
import org.slf4j.Logger;

/** Asks how far the logs of written tables are applied, for one {@code VisibilityWait}. */
public final class LogPositions {
  private static final Logger LOG = EscapingLogger.of(LogPositions.class);

  private record Refusal(SqlFailure failure, LoginRest rest, int count) {}

  private final List<OnServer> awaited;
  private final Function<OnServer, SqlOverHttp> sql;
  private final Clock clock;
  private final Map<OnServer, Refusal> refusals = new HashMap<>();

  public LogPositions(List<OnServer> awaited, Function<OnServer, SqlOverHttp> sql, Clock clock) {
    this.awaited = awaited;
    this.sql = sql;
    this.clock = clock;
  }

  /**
   * Asks with the login that wrote, because grants may hide a table from others. That login may
   * have been replaced since. So if it is refused, the login of another awaited write may answer,
   * provided that it sees all the tables.
   */
  public List<Status> of(OnServer written, Endpoint host) throws SqlFailure, InterruptedException {
    try {
      return askAs(written, host);
    } catch (SqlFailure failure) {
      if (!failure.isRefusedLogin()) {
        throw failure;
      }
      for (OnServer other : awaited) {
        if (!other.equals(written) && other.login().endpoints().contains(host)) {
          List<Status> seen = seenBy(other, host);
          if (names(seen).containsAll(written.tables())) {
            return seen;
          }
        }
      }
      throw failure;
    }
  }

  private static Set<String> names(List<Status> logs) {
    return logs.stream().map(log -> Names.fold(log.table())).collect(Collectors.toSet());
  }

  private List<Status> seenBy(OnServer writer, Endpoint host) throws InterruptedException {
    try {
      return askAs(writer, host);
    } catch (SqlFailure e) {
      LOG.debug("The lookup also failed with other credentials: {}", e.describe());
      return List.of();
    }
  }

  private List<Status> askAs(OnServer writer, Endpoint host)
      throws SqlFailure, InterruptedException {
    Refusal last = refusals.get(writer);
    if (last != null && !last.rest.isOver()) {
      throw last.failure;
    }
    int earlier = last == null ? 0 : last.count;
    LoginRest rest = new LoginRest(writer.login().credentials(), earlier, clock);
    try {
      return WalMetadata.statusOfAll(sql.apply(writer), host);
    } catch (SqlFailure e) {
      if (e.isRefusedLogin()) {
        refusals.put(writer, new Refusal(e, rest, earlier + 1));
      }
      throw e;
    }
  }
}
