package org.questdbsf.error;

/**
 * Serializes errors as the JDK's own, with the same text, for a receiver that lacks this library.
 */
public final class PlainErrors {
  private static final String PROPERTY = "org.questdbsf.plainErrors";

  private PlainErrors() {}

  /** Applies to the whole process from now on. */
  public static void enable() {
    System.setProperty(PROPERTY, "true");
  }

  static Throwable serialized(SfException error) {
    if (!Boolean.getBoolean(PROPERTY)) {
      return error;
    }
    RuntimeException plain = new RuntimeException(error.toString());
    plain.setStackTrace(error.getStackTrace());
    return plain;
  }
}
