package org.questdbsf.net;

import java.util.Objects;
import org.questdbsf.error.CauseKind;

/**
 * A failed attempt to connect. The message gives the endpoint, what happened, the server's text if
 * any, and what to check. It never holds a credential.
 */
public final class ConnectFailure extends Exception implements CauseKind.Carrier {
  private static final long serialVersionUID = 1L;

  /** Classes of failure, by what a reconnect loop does about them. */
  public enum Kind {
    /** HTTP 401 or 403, except for a {@linkplain ConnectFailure#isOfHostName host name}. */
    AUTH,
    /** HTTP 421 with a lasting role: REPLICA, or any other except PRIMARY_CATCHUP. */
    ROLE_TOPOLOGY,
    /** HTTP 421 with the role PRIMARY_CATCHUP: soon a primary. */
    ROLE_TRANSIENT,
    /** TCP errors, timeouts, closed connections and transient HTTP statuses. */
    TRANSPORT,
    /**
     * Persists until the settings or the server change: an unknown host, TLS on one side only, an
     * untrusted certificate, a missing file or secret, or a port without QWP.
     */
    MISCONFIGURED,
    /** 101, but with a protocol version that this client does not speak. */
    VERSION,
    /** 101, but the durable acknowledgements asked for are not granted. */
    DURABLE_NOT_GRANTED,
    /** QuestDB's PostgreSQL or ILP port; see {@link PortProbe}. */
    WRONG_PORT
  }

  private final Kind kind;
  private final Endpoint endpoint;
  private final int httpStatus;
  private CauseKind causeKind;
  private boolean hungUp;
  private boolean ofProxy;
  private boolean ofOwner;
  private boolean ofHostName;
  private boolean awaitsRotation;

  public ConnectFailure(
      Kind kind, Endpoint endpoint, int httpStatus, String message, Throwable cause) {
    super(message, cause);
    this.kind = Objects.requireNonNull(kind, "kind");
    this.endpoint = Objects.requireNonNull(endpoint, "endpoint");
    this.httpStatus = httpStatus;
    this.causeKind = CauseKind.ofRequest(httpStatus, cause);
  }

  public static ConnectFailure transport(Endpoint endpoint, String message, Throwable cause) {
    return new ConnectFailure(
        Kind.TRANSPORT, endpoint, 0, PortProbe.withHint(endpoint, message), cause);
  }

  public static ConnectFailure misconfigured(Endpoint endpoint, String message, Throwable cause) {
    return new ConnectFailure(Kind.MISCONFIGURED, endpoint, 0, message, cause);
  }

  /** A TRANSPORT failure in which the server took the connection and ended it without a word. */
  public static ConnectFailure hangUp(Endpoint endpoint, String message, Throwable cause) {
    ConnectFailure failure = transport(endpoint, message, cause);
    failure.hungUp = true;
    return failure;
  }

  /** Whether {@link #hangUp} made this failure. */
  public boolean hungUp() {
    return hungUp;
  }

  /** Marks a failure at a proxy, whose message has all the advice. */
  public ConnectFailure ofProxy() {
    ofProxy = true;
    return this;
  }

  public boolean isOfProxy() {
    return ofProxy;
  }

  /** Marks a server's rejection of {@code owned_by}, whose message has all the advice. */
  public ConnectFailure ofOwner() {
    ofOwner = true;
    return causedBy(CauseKind.OTHER);
  }

  public boolean isOfOwner() {
    return ofOwner;
  }

  ConnectFailure ofHostName() {
    ofHostName = true;
    return causedBy(CauseKind.OTHER); // this HTTP 403 is not about the credentials
  }

  /** Whether the server does not allow the host name in {@code addr}. The message has the cure. */
  public boolean isOfHostName() {
    return ofHostName;
  }

  /** Returns a copy that {@link #awaitsRotation}, with a note at the end of its message. */
  public ConnectFailure awaitingRotation(String note) {
    var copy = new ConnectFailure(kind, endpoint, httpStatus, getMessage() + note, getCause());
    copy.awaitsRotation = true;
    return copy.causedBy(causeKind);
  }

  /** Whether this failure of a {@link Login} may still pass, whatever its kind. */
  public boolean awaitsRotation() {
    return awaitsRotation;
  }

  /** Marks a failure whose status and cause do not tell its {@link CauseKind}. */
  public ConnectFailure causedBy(CauseKind known) {
    causeKind = known;
    return this;
  }

  @Override
  public CauseKind causeKind() {
    return causeKind;
  }

  public Kind kind() {
    return kind;
  }

  /** The endpoint that was tried. */
  public Endpoint endpoint() {
    return endpoint;
  }

  /** The HTTP status of the response; 0 if there was no HTTP response. */
  public int httpStatus() {
    return httpStatus;
  }
}
