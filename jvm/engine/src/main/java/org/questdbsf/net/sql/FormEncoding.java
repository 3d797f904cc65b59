package org.questdbsf.net.sql;

import java.nio.charset.StandardCharsets;

/**
 * Encodes as {@link java.net.URLEncoder} does with UTF-8. That class allocates for each run of
 * punctuation, and a writer encodes and measures kilobytes of SQL for each lookup.
 */
public final class FormEncoding {
  private static final byte[] HEX = "0123456789ABCDEF".getBytes(StandardCharsets.US_ASCII);

  private FormEncoding() {}

  /** Returns a text as it is in the query of a URL. */
  public static String of(String text) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    byte[] out = new byte[3 * utf8.length];
    int end = 0;
    for (byte b : utf8) {
      boolean alphanumeric =
          (b >= 'a' && b <= 'z') || (b >= 'A' && b <= 'Z') || (b >= '0' && b <= '9');
      if (alphanumeric || b == '_' || b == '-' || b == '.' || b == '*') {
        out[end++] = b;
      } else if (b == ' ') {
        out[end++] = '+';
      } else {
        out[end++] = '%';
        out[end++] = HEX[(b >> 4) & 15];
        out[end++] = HEX[b & 15];
      }
    }
    return new String(out, 0, end, StandardCharsets.US_ASCII);
  }
}
