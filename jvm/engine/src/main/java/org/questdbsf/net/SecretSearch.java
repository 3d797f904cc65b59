package org.questdbsf.net;

/**
 * Finds one secret in texts, in linear time (Knuth-Morris-Pratt). {@code Pattern} and {@code
 * indexOf} take quadratic time for a long secret that repeats itself.
 */
final class SecretSearch {
  /** A shorter secret is replaced only if it stands alone, since it may be part of many words. */
  private static final int MIN_EMBEDDED_LENGTH = 8;

  private final String secret;

  /** For each length of a partial match, the length of the next shorter one. */
  private final int[] fallback;

  SecretSearch(String secret) {
    this.secret = secret;
    this.fallback = new int[secret.length() + 1];
    for (int i = 1; i < secret.length(); i++) {
      fallback[i + 1] = advance(fallback[i], secret.charAt(i));
    }
  }

  private int advance(int matched, char next) {
    int length = matched;
    while (length > 0 && secret.charAt(length) != next) {
      length = fallback[length];
    }
    return secret.charAt(length) == next ? length + 1 : 0;
  }

  String replace(String text, String replacement) {
    StringBuilder result = new StringBuilder();
    int copied = 0;
    int matched = 0;
    for (int end = 1; end <= text.length(); end++) {
      matched = advance(matched, text.charAt(end - 1));
      if (matched < secret.length()) {
        continue;
      }
      if (matched >= MIN_EMBEDDED_LENGTH || standsAlone(text, end - matched, end)) {
        result.append(text, copied, end - matched).append(replacement);
        copied = end;
        matched = 0;
      } else {
        matched = fallback[matched];
      }
    }
    return result.append(text, copied, text.length()).toString();
  }

  private static boolean standsAlone(String text, int start, int end) {
    return (start == 0 || !Character.isLetterOrDigit(text.codePointBefore(start)))
        && (end == text.length() || !Character.isLetterOrDigit(text.codePointAt(end)));
  }
}
