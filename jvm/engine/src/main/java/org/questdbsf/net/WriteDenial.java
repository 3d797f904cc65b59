package org.questdbsf.net;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A reason for a rejected statement or frame that no grant and no retry removes. The error of the
 * statement or frame has the {@link #fix}, so a caller that finds a denial adds no advice of its
 * own.
 */
public enum WriteDenial {
  READ_ONLY(
      "^(replica access is read-only|Write permission denied|instance is read only)",
      "The server is read-only: it is a replica, or has readonly=true or"
          + " http.security.readonly=true. Set addr to a server that accepts writes, or turn that"
          + " setting off and restart the server"),
  OWNER_MISSING(
      "^OWNED BY clause is required for external user|external users must name one of their groups",
      "Users who log in through OIDC cannot own tables or columns. Set owned_by to one of their"
          + " QuestDB groups"),
  OWNER_REJECTED(
      "^(owned_by refused|\\S+ is not part of group )",
      "Set owned_by to one of the user's QuestDB groups. Only QuestDB Enterprise 4.2.2 or later"
          + " with access control supports it, so remove owned_by for any other server");

  private final Pattern words;
  private final String fix;

  WriteDenial(String words, String fix) {
    this.words = Pattern.compile(words);
    this.fix = fix;
  }

  /** The denial that a server's error text stands for. */
  public static Optional<WriteDenial> of(String serverText) {
    return Stream.of(values()).filter(one -> one.words.matcher(serverText).find()).findFirst();
  }

  /** The cause and what to do, as sentences without the last period. */
  public String fix() {
    return fix;
  }
}
