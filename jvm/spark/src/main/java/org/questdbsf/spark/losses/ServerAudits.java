package org.questdbsf.spark.losses;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.slf4j.Logger;

/**
 * Detects by SQL that a server has lost a stream's rows, as after a restore from a backup. This
 * class picks the host to ask for each {@linkplain org.questdbsf.spark.losses mark}, and classifies
 * failures; {@link LogAudit} runs the queries. An audit also finds suspended tables, whose
 * transactions QuestDB has stopped applying. Blocking.
 */
public final class ServerAudits implements Audits {
  private static final Logger LOG = EscapingLogger.of(Audits.class);

  /** The hosts that this run knows how to reach. */
  private final Map<String, LogAudit> byHost = new HashMap<>();

  /** What each host said of itself in its latest audit. */
  private final Map<String, Mark.Identity> identities = new HashMap<>();

  /** The hosts for which an audit has been tried, with or without success. */
  private final Set<String> tried = new HashSet<>();

  /** The hosts with {@code sql_path=off}. */
  private final Set<String> withoutSql = new HashSet<>();

  /**
   * Asked about marks whose address is no longer configured: the healthiest endpoint, or null if
   * the stream may also write elsewhere.
   */
  @Nullable private String fallbackHost;

  /** Registers the addresses and the login to audit with. */
  @Override
  public void use(ConnectSettings settings, boolean areOnlyHosts) {
    SqlOverHttp sql = new SqlOverHttp(settings);
    for (Endpoint host : settings.endpoints()) {
      byHost.put(host.toString(), new LogAudit(sql, host));
      if (settings.sqlPath().equals(ConnectSettings.SQL_OFF)) {
        withoutSql.add(host.toString());
      }
    }
    fallbackHost =
        areOnlyHosts ? sql.server().byHealth(settings.endpoints()).get(0).toString() : null;
  }

  @Nullable
  @Override
  public Mark.Identity identity(String host) {
    return identities.get(host);
  }

  /** Whether the host awaits its first audit. */
  @Override
  public boolean isUnasked(String host) {
    String target = hostToAsk(host);
    return target != null && !tried.contains(target);
  }

  /** Whether a server refuses SQL until the password or token is renewed. */
  @Override
  public boolean awaitsRotation() {
    return byHost.values().stream().anyMatch(LogAudit::awaitsRotation);
  }

  /**
   * Checks which of {@code marks} the servers still have.
   *
   * @param newestMarks the most recent marks, newest first; their tables are checked for suspension
   */
  @Override
  public Outcome audit(List<Mark> marks, List<Mark> newestMarks) throws InterruptedException {
    LogAudit.Result result = new LogAudit.Result();
    Set<String> suspended = new TreeSet<>();
    List<Failure> failures = new ArrayList<>();
    String currentHost = newestMarks.isEmpty() ? null : hostOf(newestMarks.get(0));
    for (Map.Entry<String, List<Mark>> group : groupByHost(marks).entrySet()) {
      String host = group.getKey();
      tried.add(host);
      try {
        suspended.addAll(
            auditWithFailover(host, currentHost, group.getValue(), newestMarks, result));
      } catch (SqlFailure e) {
        failures.add(new Failure(kindOf(host, e), host + ": " + e.describe()));
      } catch (SfException e) { // as when only the executors have the secret
        failures.add(new Failure(Failure.Kind.PASSING, e.getMessage()));
      } catch (RuntimeException e) {
        LOG.debug("The answer to an audit cannot be read.", e);
        failures.add(new Failure(Failure.Kind.REFUSED, host + ": " + e));
      }
    }
    // The kinds are declared in the order of their priority.
    Failure decisive = failures.stream().min(Comparator.comparing(Failure::kind)).orElse(null);
    return new Outcome(result, suspended, decisive);
  }

  /**
   * Audits marks on their own host, and returns its suspended tables. If that host fails and the
   * stream has moved on to another, audits them there instead, and returns no tables.
   *
   * @param currentHost the host of the newest mark, if known
   */
  private Set<String> auditWithFailover(
      String host,
      @Nullable String currentHost,
      List<Mark> marks,
      List<Mark> newestMarks,
      LogAudit.Result result)
      throws SqlFailure, InterruptedException {
    try {
      return auditOnHost(host, marks, newestMarks, /* afterFailover= */ false, result);
    } catch (SqlFailure e) {
      boolean hasFailedOver = currentHost != null && !currentHost.equals(host);
      if (!hasFailedOver) {
        throw e;
      }
      auditOnHost(currentHost, marks, newestMarks, /* afterFailover= */ true, result);
      return Set.of();
    }
  }

  private Failure.Kind kindOf(String host, SqlFailure failure) {
    if (withoutSql.contains(host)) {
      return Failure.Kind.AUDITS_DISABLED;
    } else if (sqlNeverWorked(failure)) {
      return Failure.Kind.SQL_UNAVAILABLE;
    } else if (failure.isRefusedLogin()) {
      return Failure.Kind.LOGIN_REFUSED;
    }
    boolean isTransient = !failure.isPermanent();
    return isTransient ? Failure.Kind.PASSING : Failure.Kind.REFUSED;
  }

  private static boolean sqlNeverWorked(SqlFailure failure) {
    return failure.isNoSql() && !failure.isWithdrawn();
  }

  /**
   * Asks a host for marks, and records in {@code result} which it has or has lost. Returns the
   * suspended tables among those of {@code newestMarks}.
   *
   * @param afterFailover true if {@code host} stands in for the marks' own host. Then only marks of
   *     the same database are checked, since only a replica can have them
   */
  private Set<String> auditOnHost(
      String host,
      List<Mark> marks,
      List<Mark> newestMarks,
      boolean afterFailover,
      LogAudit.Result result)
      throws SqlFailure, InterruptedException {
    LogAudit audit = byHost.get(host);
    // All streams share one connection for audits, and take turns on it.
    return audit.inTurn(() -> {
      Mark.Identity server = audit.identify();
      identities.put(host, server);
      List<Mark> expectedHere =
          marks.stream().filter(mark -> !afterFailover || mark.isOfSameDatabase(server)).toList();
      return expectedHere.isEmpty()
          ? Set.of()
          : audit.judge(expectedHere, newestMarks, server, result);
    });
  }

  /** The marks' tables that are suspended; null if a server could not be asked. */
  @Nullable
  @Override
  public Set<String> suspended(List<Mark> marks) throws InterruptedException {
    Set<String> suspended = new TreeSet<>();
    try {
      for (Map.Entry<String, List<Mark>> group : groupByHost(marks).entrySet()) {
        suspended.addAll(byHost.get(group.getKey()).suspended(group.getValue()));
      }
      return suspended;
    } catch (SqlFailure | SfException e) {
      LOG.debug("Cannot ask whether tables are suspended.", e);
      return null;
    }
  }

  /** Groups marks by the host to ask, skipping those that have none. */
  private Map<String, List<Mark>> groupByHost(List<Mark> marks) {
    return marks.stream()
        .filter(mark -> hostOf(mark) != null)
        .collect(Collectors.groupingBy(this::hostOf, LinkedHashMap::new, Collectors.toList()));
  }

  @Nullable
  private String hostOf(Mark mark) {
    return hostToAsk(mark.host());
  }

  @Nullable
  private String hostToAsk(String host) {
    return byHost.containsKey(host) ? host : fallbackHost;
  }
}
