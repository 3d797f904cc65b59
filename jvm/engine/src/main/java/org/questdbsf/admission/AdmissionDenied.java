package org.questdbsf.admission;

import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.StandIns;

/**
 * Thrown when an {@link AdmissionCheck} refuses a connection. A terminal denial, such as an
 * incompatible table, will not resolve itself. Otherwise the loop reconnects with the usual pacing
 * and checks again.
 */
public final class AdmissionDenied extends Exception implements CauseKind.Carrier {
  private static final long serialVersionUID = 1L;

  private final boolean terminal;
  private final String table;

  public AdmissionDenied(boolean terminal, SfException error) {
    this(terminal, null, error);
  }

  AdmissionDenied(boolean terminal, String table, SfException error) {
    super(error.getMessage(), error);
    this.terminal = terminal;
    this.table = table;
  }

  /** Creates a denial with the message "table 'NAME' on ENDPOINT", followed by the problem. */
  static AdmissionDenied of(
      boolean terminal,
      ErrorCode code,
      Endpoint endpoint,
      String table,
      String problem,
      Exception cause) {
    String message = "table '%s' on %s %s.".formatted(StandIns.shown(table), endpoint, problem);
    return new AdmissionDenied(terminal, table, new SfException(code, message, cause));
  }

  public boolean terminal() {
    return terminal;
  }

  /** A failed creation or repair has its own advice, and so is no unknown refusal. */
  @Override
  public CauseKind causeKind() {
    CauseKind kind = CauseKind.of(error());
    boolean isOfPlainLookup = error().code() == ErrorCode.CONNECT_FAILED;
    if (kind == CauseKind.UNKNOWN_REFUSAL && !isOfPlainLookup) {
      return CauseKind.OTHER;
    }
    return kind;
  }

  /** The table at fault, or null. */
  public String table() {
    return table;
  }

  /** The error, which describes the problem and the remedy. */
  public SfException error() {
    return (SfException) getCause();
  }
}
