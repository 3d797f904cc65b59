package org.questdbsf.testserver;

/** The QuestDB that the test server imitates. */
public enum Release {
  /** The development version of July 2026, as observed: it acknowledges rows that it discards. */
  JULY("july", "9.4.4-SNAPSHOT"),

  /** Version 10.1, as read from its source and never observed: it replaces stale writers. */
  V10_1("10.1", "10.1.0"),

  /** Version 10.2, likewise only read: it also shares commits and has tiers of durability. */
  V10_2("10.2", "10.2.0");

  /** The environment variable that selects the default. */
  public static final String VARIABLE = "QUESTDB_SF_TESTSERVER_LIKE";

  private final String word;
  private final String version;

  Release(String word, String version) {
    this.word = word;
    this.version = version;
  }

  Identity identity() {
    return new Identity("QuestDB", version);
  }

  /** The release that {@link #VARIABLE} names, or the newest. */
  public static Release fromEnvironment() {
    String word = System.getenv(VARIABLE);
    return word == null || word.isEmpty() ? V10_2 : parse(VARIABLE, word);
  }

  /** Throws {@link IllegalArgumentException}, which names {@code source}, for an unknown word. */
  static Release parse(String source, String word) {
    for (Release release : values()) {
      if (release.word.equals(word)) {
        return release;
      }
    }
    throw new IllegalArgumentException(source + " " + word + ": not july, 10.1 or 10.2");
  }
}
