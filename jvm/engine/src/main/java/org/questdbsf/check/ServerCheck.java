package org.questdbsf.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import org.questdbsf.config.EditDistance;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.table.AdmissionDenied;
import org.questdbsf.table.OnMissingTable;
import org.questdbsf.table.TableCheck;
import org.questdbsf.table.TableFacts;
import org.questdbsf.table.TableSpec;

/**
 * Checks the servers of a connect string and a table: connects and logs in as a sender does, sends
 * no frame, and changes nothing. The timeout is five seconds per server. Not thread-safe.
 */
public final class ServerCheck {
  private static final long ATTEMPT_MILLIS = 5000;
  private static final long CLOSE_MILLIS = 100;
  private static final List<Integer> REFUSED = List.of(401, 403);

  private final ConnectSettings settings;
  private final SqlOverHttp sql;
  private final CheckReport report;
  private final String login;

  /** Creates a check without contacting any server. */
  public ServerCheck(SenderConfig config, CheckReport report) {
    this.settings = config.connectSettings().within(ATTEMPT_MILLIS);
    this.sql = new SqlOverHttp(settings);
    this.report = report;
    this.login =
        config
            .username()
            .map(user -> "user " + user + " is accepted")
            .orElse(
                settings.credentials() == Credentials.NONE
                    ? "it asks for no credentials"
                    : "the token is accepted");
  }

  /**
   * Checks every server.
   *
   * @return the first server that answers SQL, for use in table checks
   */
  public Optional<Endpoint> servers() throws InterruptedException {
    Optional<Endpoint> answers = Optional.empty();
    for (Endpoint endpoint : settings.endpoints()) {
      boolean there = connect(endpoint);
      if (there && askVersion(endpoint) && answers.isEmpty()) {
        answers = Optional.of(endpoint);
      }
    }
    return answers;
  }

  /** Tries to connect and reports the outcome. Returns whether an HTTP server responded. */
  private boolean connect(Endpoint endpoint) throws InterruptedException {
    String about = "server " + endpoint;
    try (QwpConnection connection =
        QwpConnection.open(endpoint, settings, ConnectionEvents.IGNORED)) {
      connection.close(CLOSE_MILLIS);
      report.ok(about, "speaks QWP" + details(connection));
      report.ok(about, login);
      describeTls(about);
      return true;
    } catch (ConnectFailure failure) {
      report.error(about, failure.getMessage(), todo(failure));
      return failure.httpStatus() != 0;
    }
  }

  private static String details(QwpConnection connection) {
    String role = connection.role().isEmpty() ? "" : ", role " + connection.role();
    int most = connection.maxBatchBytes();
    return role + (most == 0 ? "" : ", takes messages of up to " + most + " bytes");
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
          "give the certificate's root in tls_roots");
    }
  }

  private String todo(ConnectFailure failure) {
    return switch (failure.kind()) {
      case AUTH -> "give username and password, or token, in the connect string";
      case ROLE_TOPOLOGY, ROLE_TRANSIENT -> "name the primary in addr as well";
      case VERSION, DURABLE_NOT_GRANTED -> "use another server, or drop the setting";
      case TRANSPORT, MISCONFIGURED -> todoOfTransport(failure);
    };
  }

  private String todoOfTransport(ConnectFailure failure) {
    if (failure.httpStatus() == 404) {
      return "use a QuestDB that speaks QWP, and the port of its web console";
    }
    return settings.tls()
        ? "check host, port and tls_roots; ws:: instead of wss:: if the server has no TLS"
        : "check host and port, and that the server runs; wss:: instead of ws:: if it has TLS";
  }

  private boolean askVersion(Endpoint endpoint) throws InterruptedException {
    String about = "server " + endpoint;
    try {
      SqlResult build = sql.query(endpoint, "SELECT build()");
      report.ok(about, String.valueOf(build.rows().get(0).get(0)));
      return true;
    } catch (SqlFailure failure) {
      boolean refused = REFUSED.contains(failure.httpStatus());
      report.warning(
          about,
          failure.getMessage() + ". Version and tables cannot be looked at",
          refused ? "give the user access to /exec" : "");
      return false;
    }
  }

  /**
   * Checks a table.
   *
   * @param createsTable whether the sink would create a missing table
   * @return its metadata; empty if it is missing or unreadable
   */
  public Optional<TableFacts> table(Endpoint endpoint, String table, boolean createsTable)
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
        report.ok(about, "is not there, and is created with the first rows");
      } else {
        report.error(about, "is not there" + nearest(endpoint, table), "create it");
      }
    }
    Optional<TableFacts> facts = check.facts(table);
    facts.ifPresent(found -> report.found(table, found));
    facts.ifPresent(found -> describe(about, found, check));
    return facts;
  }

  private void describe(String about, TableFacts facts, TableCheck check) {
    StringJoiner columns = new StringJoiner(", ");
    facts.columns().forEach((name, type) -> columns.add(name + " " + type));
    report.ok(about, "is there: " + columns);
    facts
        .designated()
        .ifPresentOrElse(
            time -> report.ok(about, "its designated timestamp is " + time),
            () -> report.error(about, "has no designated timestamp", "create it with TIMESTAMP()"));
    if (facts.walEnabled()) {
      report.ok(about, "is a WAL table");
    }
    if (facts.dedupKeys().isEmpty()) {
      report.warning(
          about,
          "has no DEDUP UPSERT KEYS: rows that are sent again, for example after a lost"
              + " connection, are there twice",
          "ALTER TABLE "
              + table(facts)
              + " DEDUP ENABLE UPSERT KEYS("
              + facts.designated().orElse("ts")
              + ", ...)");
    } else {
      report.ok(about, "has DEDUP UPSERT KEYS " + String.join(", ", facts.dedupKeys()));
    }
    if (check.suspendedTables().isEmpty()) {
      report.ok(about, "is not suspended");
    } else {
      report.error(
          about,
          "is suspended: it takes rows and shows none of them",
          "fix the cause, which the server's log names, then ALTER TABLE "
              + table(facts)
              + " RESUME WAL");
    }
  }

  private static String table(TableFacts facts) {
    return "'" + facts.table() + "'";
  }

  private String nearest(Endpoint endpoint, String table) throws InterruptedException {
    List<String> names = new ArrayList<>();
    try {
      sql.query(endpoint, "SELECT table_name FROM tables()")
          .rows()
          .forEach(row -> names.add(String.valueOf(row.get(0))));
    } catch (SqlFailure failure) {
      return ""; // only the suggestion is lost; the table is known to be missing
    }
    return EditDistance.nearest(table, names).map(near -> "; did you mean " + near).orElse("");
  }
}
