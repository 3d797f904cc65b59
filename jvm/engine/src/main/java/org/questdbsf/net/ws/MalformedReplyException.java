package org.questdbsf.net.ws;

/** The server sent bytes that are not a valid reply; the connection cannot continue. */
final class MalformedReplyException extends Exception {
  private static final long serialVersionUID = 1L;

  MalformedReplyException(String message) {
    super(message);
  }
}
