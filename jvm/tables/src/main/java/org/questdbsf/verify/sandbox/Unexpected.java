package org.questdbsf.verify.sandbox;

/** Ends a trial whose server has done something else than the connector assumes. */
public final class Unexpected extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String expected;

  /** Only {@code came} may hold a message of the server. */
  public Unexpected(String expected, String came) {
    super(came);
    this.expected = expected;
  }

  public String expected() {
    return expected;
  }

  public String came() {
    return getMessage();
  }
}
