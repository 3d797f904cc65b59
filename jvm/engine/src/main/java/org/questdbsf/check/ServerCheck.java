package org.questdbsf.check;

import java.net.ConnectException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.EditDistance;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.TlsContexts;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;

/**
 * Checks the servers of a connect string and a table: probes each server, and changes nothing. The
 * timeout is five seconds per request. Not thread-safe.
 */
public final class ServerCheck {
  private final ConnectSettings settings;
  private final SqlOverHttp sql;
  private final CheckReport report;
  private final String login;

  /** What each server that runs SQL has said to {@code build()}; empty if it has refused that. */
  private final Map<Endpoint, String> builds = new LinkedHashMap<>();

  /** Creates a check without contacting any server. */
  public ServerCheck(SenderConfig config, CheckReport report) {
    this.settings = config.connectSettings().within(ServerProbe.MILLIS);
    this.sql = new SqlOverHttp(settings);
    this.report = report;
    boolean anonymous = settings.credentials() == Credentials.NONE;
    String withoutUser = anonymous ? "requires no credentials" : "the token is accepted";
    this.login = config.username().map(user -> "user " + user + " is accepted").orElse(withoutUser);
  }

  /**
   * Checks every server.
   *
   * @return the first server that answers SQL, for use in table checks
   */
  public Optional<Endpoint> servers() throws InterruptedException {
    Optional<Endpoint> first = Optional.empty();
    for (Endpoint endpoint : settings.endpoints()) {
      if (connect(endpoint) && queryVersion(endpoint) && first.isEmpty()) {
        first = Optional.of(endpoint);
      }
    }
    return first;
  }

  /**
   * After {@link #servers}, tries what jobs read from each, and names a trial server. Only warns.
   *
   * @param table the table to try functions on, or empty for any
   */
  public void features(String table) throws InterruptedException {
    for (Map.Entry<Endpoint, String> server : builds.entrySet()) {
      if (ServerRelease.isTrialServer(server.getValue())) {
        report.warning(
            "server " + server.getKey(),
            "is the local development server (trial server) of questdb-sf, which only imitates this"
                + " release",
            "use a real QuestDB server in production");
      }
      new ReadCheck(sql, server.getKey(), report).run(table);
    }
  }

  /** Tries to connect and reports the outcome. Returns whether SQL is worth trying. */
  private boolean connect(Endpoint endpoint) throws InterruptedException {
    String about = "server " + endpoint;
    ServerProbe probe = new ServerProbe(settings);
    try {
      report.ok(about, "speaks QWP" + details(probe.greet(endpoint, 1)));
      report.ok(about, login);
      describeTls(about);
      return true;
    } catch (ConnectFailure failure) {
      report.error(about, failure.getMessage(), advice(failure, probe));
      // SQL would only repeat the refusal of a login. A 403 may concern writes alone.
      boolean mayServeSql = failure.httpStatus() != 0 && failure.httpStatus() != 401;
      return mayServeSql && !failure.isOfProxy() && !failure.isOfHostName();
    }
  }

  private static String details(ServerProbe.Greeting server) {
    String role = server.role().isEmpty() ? "" : ", role " + server.role();
    int cap = server.maxBatchBytes();
    return role + (cap == 0 ? "" : ", accepts messages of up to " + cap + " bytes");
  }

  private void describeTls(String about) {
    if (!settings.tls() && settings.credentials() != Credentials.NONE) {
      report.warning(
          about,
          "TLS is off: rows, password and token go over the network unencrypted",
          "use wss:: if the server has TLS");
    } else if (!settings.tls()) {
      report.ok(about, "TLS is off: rows go over the network unencrypted");
    } else if (settings.tlsSettings().verify()) {
      report.ok(about, "TLS is on, and the certificate is trusted");
    } else {
      report.warning(
          about,
          "TLS is on, and the certificate is not checked (tls_verify=unsafe_off)",
          "add the root certificate to tls_roots");
    }
  }

  private String advice(ConnectFailure failure, ServerProbe probe) throws InterruptedException {
    return switch (failure.kind()) {
      case AUTH -> "set username and password, or token, in the connect string";
      case ROLE_TOPOLOGY, ROLE_TRANSIENT -> "add the primary to addr";
      case VERSION, DURABLE_NOT_GRANTED -> "use another server, or remove the setting";
      case WRONG_PORT -> "use the port of the web console";
      case TRANSPORT, MISCONFIGURED -> transportAdvice(failure, probe);
    };
  }

  private String transportAdvice(ConnectFailure failure, ServerProbe probe)
      throws InterruptedException {
    if (failure.isOfOwner()) {
      return "correct owned_by";
    }
    if (failure.isOfHostName()) {
      return "list %s in http.allowed.hosts in server.conf, or use the server's IP address"
          .formatted(failure.endpoint().host());
    }
    if (failure.httpStatus() == 404 && !failure.isOfProxy()) {
      return "use a QuestDB that speaks QWP, and the port of its web console";
    }
    if (failure.httpStatus() == 503) { // HAProxy's answer to a path that it has no rule for
      return "check that QuestDB is running, and that addr has the path prefix that the proxy"
          + " expects";
    }
    if (failure.isOfProxy() || failure.httpStatus() != 0) {
      return "for what a proxy needs, see `questdb-sf manual deployment`";
    }
    if (probe.speaksOtherScheme(failure, 1)) {
      return probe.schemeAdvice();
    }
    if (TlsContexts.isOutOfDate(failure)) {
      return "renew the server's certificate, or correct this host's clock";
    }
    boolean portIsClosed = failure.getCause() instanceof ConnectException;
    return settings.tls() && !portIsClosed
        ? "check host, port and tls_roots; if a proxy asks for a client certificate, check"
            + " client_cert too"
        : "check host and port, and that the server is running";
  }

  private boolean queryVersion(Endpoint endpoint) throws InterruptedException {
    String about = "server " + endpoint;
    try {
      String build = String.valueOf(sql.query(endpoint, "SELECT build()").rows().get(0).get(0));
      builds.put(endpoint, build);
      report.ok(about, build);
      report.ok(about, ServerRelease.of(build).consequences());
      if (ServerRelease.of(build).isNewerThanKnown()) {
        report.warning(
            about,
            "this release is newer than any that questdb-sf knows, and is treated like QuestDB "
                + ServerRelease.NEWEST_KNOWN,
            "upgrade questdb-sf, or try your jobs on a copy first; see `questdb-sf manual"
                + " compatibility`");
      }
      RecordedTypes.problem(sql, endpoint, ServerRelease.of(build))
          .ifPresent(problem -> report.warning(about, problem, RecordedTypes.GRANT));
      return true;
    } catch (SqlFailure failure) {
      if (failure.isStatementError()) {
        builds.put(endpoint, "");
      }
      String problem = failure.getMessage() + ". Version and tables cannot be checked";
      if (failure.isBlocked() && !report.hasErrors()) { // an earlier error may be its cause
        report.error(
            about, problem, failure.advice() + ", or set sql_path=off to write without checks");
      } else {
        report.warning(about, problem, failure.isNoSql() ? failure.advice() : "");
      }
      return false;
    }
  }

  /**
   * Checks a table.
   *
   * @param createsTable whether the sink would create a missing table
   * @return its metadata; empty if it is missing or unreadable
   */
  public Optional<TableDescription> table(Endpoint endpoint, String table, boolean createsTable)
      throws InterruptedException {
    String about = "table " + table;
    TableCheck check = new TableCheck(sql);
    check.require(TableSpec.builder(table).onMissing(OnMissingTable.FAIL).build());
    try {
      check.admit(endpoint);
    } catch (AdmissionDenied denied) {
      if (denied.error().code() != ErrorCode.TABLE_MISSING) {
        report.error(about, denied.error().detail(), "");
      } else if (createsTable) {
        report.ok(about, "does not exist and will be created with the first rows");
      } else {
        report.error(about, "does not exist" + nearest(endpoint, table), "create it");
      }
    }
    Optional<TableDescription> facts = check.facts(table);
    facts.ifPresent(found -> report.found(table, found));
    facts.ifPresent(found -> describe(about, found, check));
    return facts;
  }

  private void describe(String about, TableDescription facts, TableCheck check) {
    StringJoiner columns = new StringJoiner(", ");
    facts.columns().forEach((name, type) -> columns.add(name + " " + type));
    report.ok(about, "exists: " + columns);
    if (facts.designated().isPresent()) {
      report.ok(about, "its designated timestamp is " + facts.designated().get());
    } else {
      report.error(about, "has no designated timestamp", "create it with TIMESTAMP()");
    }
    if (facts.walEnabled()) {
      report.ok(about, "is a WAL table");
    }
    if (facts.dedupKeys().isEmpty()) {
      report.warning(
          about,
          "has no DEDUP UPSERT KEYS: rows resent after a failure are duplicated",
          "if some columns identify a row together with its timestamp, make them deduplication"
              + " keys; rows with equal values in all keys replace each other");
    } else {
      report.ok(about, "has DEDUP UPSERT KEYS " + String.join(", ", facts.dedupKeys()));
    }
    if (check.suspendedTables().isEmpty()) {
      report.ok(about, "is not suspended");
    } else {
      report.error(
          about,
          "is suspended: it accepts rows, but they stay invisible",
          "fix the cause (see the server log), then ALTER TABLE '" + facts.name() + "' RESUME WAL");
    }
  }

  private String nearest(Endpoint endpoint, String table) throws InterruptedException {
    try {
      SqlResult tables = sql.query(endpoint, "SELECT table_name FROM tables()");
      List<String> names = tables.rows().stream().map(row -> String.valueOf(row.get(0))).toList();
      return EditDistance.nearest(table, names).map(near -> "; did you mean " + near).orElse("");
    } catch (SqlFailure failure) {
      return ""; // only the suggestion is lost; the table is known to be missing
    }
  }
}
