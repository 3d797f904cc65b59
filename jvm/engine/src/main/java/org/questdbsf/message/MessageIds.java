package org.questdbsf.message;

import java.util.UUID;

/**
 * The ids that {@code exactly_once} gives the rows of one message. The sink and a replay of its
 * dead letters must agree on them in every release.
 */
public final class MessageIds {
  /**
   * Where the letter of a message that is split has the id of its first row. No column can have
   * this name, so an older release refuses the letter instead of giving all its rows one id.
   */
  public static final String LETTER_KEY = "sf_row_id.first";

  private MessageIds() {}

  /** Adds a row's position in its message to the high half of the first row's id. */
  public static String ofRow(UUID first, int position) {
    return new UUID(first.getMostSignificantBits() + position, first.getLeastSignificantBits())
        .toString();
  }
}
