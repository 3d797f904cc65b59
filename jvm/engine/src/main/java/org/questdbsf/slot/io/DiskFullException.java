package org.questdbsf.slot.io;

import java.io.IOException;

/** The file system has too little space. Unlike after other errors, the call may be repeated. */
public final class DiskFullException extends IOException {
  private static final long serialVersionUID = 1L;

  public DiskFullException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Puts a file's name before the message of an error. A full disk stays recognisable. */
  public static IOException naming(String file, IOException e) {
    String message = file + ": " + e.getMessage();
    return e instanceof DiskFullException
        ? new DiskFullException(message, e)
        : new IOException(message, e);
  }
}
