package org.questdbsf.testserver;

/** The QuestDB that the test server imitates. */
public enum Release {
  /** Version 10.0.0, as observed: it acknowledges rows that it discards. */
  V10_0("10.0", "10.0.0"),

  /** Version 10.1, as observed on a build from after 10.0.0: it replaces stale writers. */
  V10_1("10.1", "10.1.0"),

  /** Version 10.2, as read from its source: it also shares commits and has tiers of durability. */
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
    throw new IllegalArgumentException(source + " " + word + ": not 10.0, 10.1 or 10.2");
  }
}
