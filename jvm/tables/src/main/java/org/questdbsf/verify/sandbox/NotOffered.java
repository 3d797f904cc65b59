package org.questdbsf.verify.sandbox;

import java.util.Optional;

/** Ends a trial of something that this server lacks, and that the connector can do without. */
public final class NotOffered extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String serverReason;

  /** Takes a reason without any text from the server, because it goes into the report as it is. */
  public NotOffered(String reason) {
    this(reason, null);
  }

  /** Also takes the server's own text, from which an anonymous report removes private names. */
  public NotOffered(String reason, String serverReason) {
    super(reason);
    this.serverReason = serverReason;
  }

  public Optional<String> serverReason() {
    return Optional.ofNullable(serverReason);
  }
}
