package org.questdbsf.spark.deadletter;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** The {@code row_hash} of a letter. It still identifies the row after a user has corrected it. */
public final class RowHash {
  private static final int BYTES = 16;

  private RowHash() {}

  /** Hashes a table's name and a row's JSON. The Python package does the same for older lines. */
  public static String of(String table, String row) {
    return of(((table == null ? "" : table) + "\n" + row).getBytes(StandardCharsets.UTF_8));
  }

  static String of(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes), 0, BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
