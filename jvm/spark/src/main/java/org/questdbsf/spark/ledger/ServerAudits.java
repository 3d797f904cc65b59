package org.questdbsf.spark.ledger;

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
 * Detects by SQL that a server has lost a stream's rows, as after a restore from a backup. A mark
 * is a transaction that QuestDB has acknowledged, and an audit asks the server whether it still has
 * the marks. This class picks the host to ask for each mark, and classifies failures; {@link
 * LogAudit} runs the queries. An audit also finds suspended tables, whose transactions QuestDB has
 * stopped applying. Blocking.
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
   * The host to ask about marks from an address that this run does not use. If the stream has only
   * one server, that server has taken the old address's place. Otherwise null.
   */
  @Nullable private String onlyServer;

  /** Registers hosts. {@code all} says that the stream writes to no others. */
  @Override
  public void use(ConnectSettings settings, boolean all) {
    SqlOverHttp sql = new SqlOverHttp(settings);
    for (Endpoint host : settings.endpoints()) {
      byHost.put(host.toString(), new LogAudit(sql, host));
      if (settings.sqlPath().equals(ConnectSettings.SQL_OFF)) {
        withoutSql.add(host.toString());
      }
    }
    onlyServer = all ? sql.server().byHealth(settings.endpoints()).get(0).toString() : null;
  }

  @Nullable
  @Override
  public Mark.Identity identity(String host) {
    return identities.get(host);
  }

  @Override
  public boolean isUnasked(String host) {
    String asked = byHost.containsKey(host) ? host : onlyServer;
    return asked != null && !tried.contains(asked);
  }

  @Override
  public boolean awaitsRotation() {
    return byHost.values().stream().anyMatch(LogAudit::awaitsRotation);
  }

  @Override
  public Outcome audit(List<Mark> marks, List<Mark> newest) throws InterruptedException {
    LogAudit.Result result = new LogAudit.Result();
    Set<String> suspended = new TreeSet<>();
    List<Failure> failures = new ArrayList<>();
    String writesTo = newest.isEmpty() ? null : hostOf(newest.get(0));
    for (Map.Entry<String, List<Mark>> group : groupByHost(marks).entrySet()) {
      String host = group.getKey();
      tried.add(host);
      try {
        suspended.addAll(judgeWithFailover(host, writesTo, group.getValue(), newest, result));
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
   * @param writesTo the host of the newest mark, if known
   */
  private Set<String> judgeWithFailover(
      String host,
      @Nullable String writesTo,
      List<Mark> marks,
      List<Mark> newest,
      LogAudit.Result result)
      throws SqlFailure, InterruptedException {
    try {
      return judge(host, marks, newest, /* afterFailover= */ false, result);
    } catch (SqlFailure e) {
      boolean hasFailedOver = writesTo != null && !writesTo.equals(host);
      if (!hasFailedOver) {
        throw e;
      }
      judge(writesTo, marks, newest, /* afterFailover= */ true, result);
      return Set.of();
    }
  }

  private Failure.Kind kindOf(String host, SqlFailure failure) {
    if (withoutSql.contains(host)) {
      return Failure.Kind.TURNED_OFF;
    } else if (failure.isNoSql() && !failure.isWithdrawn()) {
      // SQL has never worked for this login; "withdrawn" would mean that it once did.
      return Failure.Kind.NO_SQL;
    } else if (failure.isRefusedLogin()) {
      return Failure.Kind.LOGIN_REFUSED;
    }
    return failure.isPermanent() ? Failure.Kind.REFUSED : Failure.Kind.PASSING;
  }

  /**
   * Asks a host for marks, and records in {@code result} which it has or has lost. Returns the
   * suspended tables among those of {@code newest}.
   *
   * @param afterFailover whether the marks' own host is down. A replica has the same data directory
   *     and must have the marks. Any other server never had the marks
   */
  private Set<String> judge(
      String host,
      List<Mark> marks,
      List<Mark> newest,
      boolean afterFailover,
      LogAudit.Result result)
      throws SqlFailure, InterruptedException {
    LogAudit audit = byHost.get(host);
    // All streams share one connection for audits, and take turns on it.
    return audit.inTurn(
        () -> {
          Mark.Identity server = audit.identify();
          identities.put(host, server);
          List<Mark> own =
              marks.stream()
                  .filter(mark -> !afterFailover || mark.isOfSameDatabase(server))
                  .toList();
          return own.isEmpty() ? Set.of() : audit.judge(own, newest, server, result);
        });
  }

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

  /** Leaves out the marks of a server that {@code foreachBatch} has not written to in this run. */
  private Map<String, List<Mark>> groupByHost(List<Mark> marks) {
    return marks.stream()
        .filter(mark -> hostOf(mark) != null)
        .collect(Collectors.groupingBy(this::hostOf, LinkedHashMap::new, Collectors.toList()));
  }

  @Nullable
  private String hostOf(Mark mark) {
    return byHost.containsKey(mark.host()) ? mark.host() : onlyServer;
  }
}
