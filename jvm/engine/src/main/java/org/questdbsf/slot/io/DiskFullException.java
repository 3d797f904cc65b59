package org.questdbsf.slot.io;

import java.io.IOException;

/** The file system has too little space for a reservation. */
public final class DiskFullException extends IOException {
  private static final long serialVersionUID = 1L;

  public DiskFullException(String message, Throwable cause) {
    super(message, cause);
  }
}
