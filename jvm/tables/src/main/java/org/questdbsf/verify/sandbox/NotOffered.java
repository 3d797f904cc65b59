package org.questdbsf.verify.sandbox;

/** Ends a trial of something that this server lacks, and that the connector can do without. */
public final class NotOffered extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Takes a reason without any text from the server, because it goes into the report as it is. */
  public NotOffered(String reason) {
    super(reason);
  }
}
