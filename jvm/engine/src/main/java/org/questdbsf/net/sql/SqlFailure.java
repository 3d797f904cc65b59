package org.questdbsf.net.sql;

import java.net.HttpURLConnection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.questdbsf.error.CauseKind;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.WriteDenial;
import org.questdbsf.runtime.StandIns;

/**
 * A failed SQL request over HTTP. Messages never contain a credential. A server's error is
 * classified by HTTP status and message prefix; the rest contains user-defined names.
 */
public final class SqlFailure extends Exception implements CauseKind.Carrier {
  private static final String TIMEOUT = "timeout, query aborted";
  private static final long serialVersionUID = 1L;

  /** Follows a refusal that is retried only because its words are on neither list below. */
  private static final String UNKNOWN_WORDING =
      " (questdb-sf does not know this error, which may be permanent)";

  private static final int BAD_REQUEST = 400;

  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;

  /** Who or what failed the request. */
  enum Source {
    /** The network, or an answer that may be different next time. */
    TRANSPORT,
    /** QuestDB's SQL service, in its own words. */
    QUESTDB,
    /** SQL is turned off or denied, or something else than QuestDB answers at its path. */
    NO_SQL
  }

  /** Optional prefixes before the reason. The number is the server's OS error code. */
  private static final Pattern PREFIX =
      Pattern.compile("^(Could not create table, )?(\\[-?\\d+]: )?");

  /** The prefixes of passing errors. Any other refusal of a user's statement or of DDL is final. */
  private static final List<String> TRANSIENT =
      List.of(
          "No space left",
          "Resource Group admission",
          "cancelled by user",
          "could not lock",
          "could not mmap",
          "could not open",
          "could not remap",
          "global RSS memory limit exceeded",
          "query memory limit exceeded",
          "resource is busy",
          "sun.misc.Unsafe.", // out of memory
          "table busy",
          TIMEOUT);

  private static final List<String> BUSY =
      List.of("Resource Group admission", "could not lock", "resource is busy", "table busy");

  /**
   * The prefixes of the errors that a {@linkplain SqlOverHttp#lookUp lookup} would meet again. Its
   * text is known to be valid, so any other refusal is taken to pass.
   */
  private static final List<String> LASTING =
      List.of(
          "Access denied",
          "Invalid column",
          "Invalid metadata",
          "table does not exist",
          "table is not a WAL table",
          "there is no matching",
          "unexpected token",
          "unknown function name",
          "view does not exist");

  private final Source source;
  private final int httpStatus;
  private final transient String rawMessage; // for classification only: may hold a credential
  private final String serverMessage;
  private boolean isFinal;
  private boolean awaitsRotation;
  boolean ofLookup;
  boolean afterSuccess; // the same path has served this login before
  boolean hungUp; // the connection ended before any response
  boolean unsent; // the TLS handshake failed, so the server has not seen the request
  boolean tooLarge; // a result over QWP
  boolean undecoded; // a result over QWP has a type that QwpValues lacks
  boolean isOfOwner; // the server has rejected the clause that OwnedBy added
  int position = -1;

  /** Creates a failure without an error text from the server. */
  SqlFailure(int httpStatus, String message, Throwable cause) {
    this(Source.TRANSPORT, httpStatus, message, null, null);
    initCause(cause);
  }

  SqlFailure(
      Source source, int httpStatus, String message, String rawMessage, String serverMessage) {
    super(message);
    this.source = source;
    this.httpStatus = httpStatus;
    this.rawMessage = rawMessage;
    this.serverMessage = serverMessage;
  }

  /**
   * The failure for a refused host name. Like that for an unknown host it has no status, because
   * the SQL service never saw the request, and callers take a 403 for a missing grant.
   */
  static SqlFailure ofHostName(ConnectFailure refusal) {
    return new SqlFailure(0, refusal.getMessage(), refusal);
  }

  /** The failure of a request that went through a {@link org.questdbsf.net.Login}. */
  static SqlFailure of(ConnectFailure e) {
    SqlFailure failure;
    if (e.awaitsRotation() && e.kind() == Kind.AUTH) {
      failure = new SqlFailure(Source.NO_SQL, e.httpStatus(), e.getMessage(), null, null);
      failure.afterSuccess = true;
    } else if (e.getCause() instanceof SqlFailure original) {
      return original;
    } else {
      failure = new SqlFailure(0, e.getMessage(), e);
    }
    failure.awaitsRotation = e.awaitsRotation();
    return failure;
  }

  /** Marks a failure after which {@link org.questdbsf.net.Retry} must not repeat the statement. */
  SqlFailure finalIf(boolean condition) {
    isFinal |= condition;
    return this;
  }

  /** Whether the statement may have run. A proxy also sends 502 or 503 if it loses the answer. */
  public boolean mayHaveRun() {
    return source == Source.TRANSPORT
        && httpStatus / 100 != 4
        && !(getCause() instanceof ConnectFailure);
  }

  /** Whether the error is QuestDB's own, as opposed to that of a gateway or the network. */
  public boolean isOfServer() {
    return source == Source.QUESTDB || position >= 0;
  }

  /** The index of the character at which the server rejected the statement; -1 if unknown. */
  public int position() {
    return position;
  }

  /** Whether a proxy, or a server that hangs up, may have refused a request for its length. */
  boolean mayBeTooLong(boolean repeatable) {
    return switch (httpStatus) {
      case 0 -> repeatable && hungUp;
      case 400, 413, 414, 431, 494 -> source != Source.QUESTDB;
      default -> false;
    };
  }

  /** The HTTP status; 0 if there was no response, or the host name was refused. */
  public int httpStatus() {
    return httpStatus;
  }

  /** The denial behind this failure. Each text of the failure then ends with the denial's fix. */
  public Optional<WriteDenial> denial() {
    return isOfOwner
        ? Optional.of(WriteDenial.OWNER_REJECTED)
        : Optional.ofNullable(rawMessage).flatMap(text -> WriteDenial.of(reason()));
  }

  /** The message for a caller that shows the denial's fix in a place of its own. */
  public String withoutFix() {
    return super.getMessage();
  }

  private String withFix(String text) {
    return denial().map(denial -> text + ". " + denial.fix()).orElse(text);
  }

  @Override
  public String getMessage() {
    return withFix(super.getMessage());
  }

  /** The server's text, sanitized for display; null if there was no readable text. */
  public String serverMessage() {
    return serverMessage == null ? null : withFix(serverMessage);
  }

  /** The server's message and HTTP status, or the client's message if there was no response. */
  public String describe() {
    String text = serverMessage == null ? getMessage() : serverMessage();
    return httpStatus == 0 ? text : "HTTP " + httpStatus + ", " + text;
  }

  /** As {@link #describe}, for a statement about a written table; see {@link StandIns}. */
  public String describeForUser() {
    return StandIns.inServerText(describe());
  }

  /** A note for a message about a wait for this failure to pass; empty if its words are known. */
  public String doubt() {
    return isUnknownRefusal() ? UNKNOWN_WORDING : "";
  }

  @Override
  public CauseKind causeKind() {
    if (isUnknownRefusal()) {
      return CauseKind.UNKNOWN_REFUSAL;
    }
    return CauseKind.ofRequest(httpStatus, getCause());
  }

  private boolean isUnknownRefusal() {
    boolean known =
        Stream.concat(TRANSIENT.stream(), LASTING.stream()).anyMatch(reason()::startsWith);
    return ofLookup && source == Source.QUESTDB && !known;
  }

  /** Whether the server refused the statement itself. */
  public boolean isStatementError() {
    return source == Source.QUESTDB
        && httpStatus == BAD_REQUEST
        && (ofLookup
            ? LASTING.stream().anyMatch(reason()::startsWith)
            : TRANSIENT.stream().noneMatch(reason()::startsWith));
  }

  /** Whether the statement has taken too long for the server, or for a proxy. */
  public boolean isTimeout() {
    return httpStatus == HttpURLConnection.HTTP_GATEWAY_TIMEOUT || reason().startsWith(TIMEOUT);
  }

  /** Whether a busy server has refused to begin the statement, so that a retry costs it little. */
  boolean isTurnedAway() {
    return source == Source.QUESTDB && BUSY.stream().anyMatch(reason()::startsWith);
  }

  /** Whether a login that used to work is refused, as when its token has expired. */
  public boolean isExpiredLogin() {
    return httpStatus == UNAUTHORIZED && afterSuccess;
  }

  /** Whether SQL has served this login before, and now does not, whatever the status. */
  public boolean isWithdrawn() {
    return isNoSql() && afterSuccess;
  }

  /** Whether SQL has never served this login, although {@code sql_path} is not {@code off}. */
  public boolean isBlocked() {
    return isNoSql() && !afterSuccess && httpStatus != 0;
  }

  /** Whether the server does not accept the secret. Many such attempts may lock an account. */
  public boolean isRefusedLogin() {
    return httpStatus == UNAUTHORIZED;
  }

  /** Whether the login lacks a grant. */
  public boolean isDenied() {
    return httpStatus == FORBIDDEN || isStatementError() && reason().contains("Access denied");
  }

  /** Whether this user has no SQL here: it is off or denied, or a gateway answers in its place. */
  public boolean isNoSql() {
    return source == Source.NO_SQL;
  }

  /** What to do if this user {@linkplain #isNoSql has no SQL}, as a clause. */
  public String advice() {
    return switch (httpStatus) {
      case UNAUTHORIZED -> "check that SQL accepts the username and password, or the token";
      case FORBIDDEN -> "give the user access to SQL";
      default -> "set sql_path to where the server takes SQL";
    };
  }

  /** Whether the request got no response at all. */
  public boolean isUnanswered() {
    return source == Source.TRANSPORT
        && httpStatus == 0
        && !(getCause() instanceof ConnectFailure cause && cause.isOfHostName());
  }

  /** Whether a retry cannot help. A refused credential may be replaced. */
  public boolean isPermanent() {
    return isStatementError() || isNoSql() && httpStatus != UNAUTHORIZED;
  }

  /** This failure as that of an attempt on a server, with this as its cause. */
  public ConnectFailure on(Endpoint host) {
    Kind kind = isFinal || isPermanent() ? Kind.MISCONFIGURED : Kind.TRANSPORT;
    if (getCause() instanceof ConnectFailure cause) {
      kind = cause.kind();
    } else if (httpStatus == UNAUTHORIZED || httpStatus == FORBIDDEN) {
      kind = Kind.AUTH;
    }
    var failure = new ConnectFailure(kind, host, httpStatus, getMessage() + doubt(), this);
    return awaitsRotation && !isFinal ? failure.awaitingRotation("") : failure;
  }

  /** Whether QuestDB says that a table's metadata is invalid. */
  public boolean isInvalidMetadata() {
    return source == Source.QUESTDB && reason().startsWith("Invalid metadata");
  }

  private String reason() {
    return PREFIX.matcher(rawText()).replaceFirst("");
  }

  /** Whether the server is too old for a function of the statement. */
  public boolean isUnknownFunction() {
    return source == Source.QUESTDB && reason().startsWith("unknown function name");
  }

  /** Whether the error reports that the table does not exist. */
  public boolean isTableMissing() {
    return source == Source.QUESTDB && rawText().startsWith("table does not exist");
  }

  /** The server's text, which may hold a credential. */
  String rawText() {
    return rawMessage == null ? getMessage() : rawMessage;
  }
}
