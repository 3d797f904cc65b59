package org.questdbsf.testserver;

/** The QuestDB that the test server imitates when a table changes under a connection. */
public enum Release {
  /** The development version of July 2026, as observed: it acknowledges rows that it discards. */
  JULY("july"),

  /** Version 10.1, as read from its source and never observed: it replaces stale writers. */
  V10_1("10.1");

  /** The environment variable that selects the default. */
  public static final String VARIABLE = "QUESTDB_SF_TESTSERVER_LIKE";

  private final String word;

  Release(String word) {
    this.word = word;
  }

  /** The release that {@link #VARIABLE} names, or July's. */
  public static Release fromEnvironment() {
    String word = System.getenv(VARIABLE);
    return word == null || word.isEmpty() ? JULY : parse(VARIABLE, word);
  }

  /** Throws {@link IllegalArgumentException}, which names {@code source}, for an unknown word. */
  static Release parse(String source, String word) {
    for (Release release : values()) {
      if (release.word.equals(word)) {
        return release;
      }
    }
    throw new IllegalArgumentException(source + " " + word + ": neither july nor 10.1");
  }
}
