package org.questdbsf.reject;

import java.util.List;
import org.questdbsf.net.WriteDenial;

/**
 * Classifies an error frame by whether resending can help. Uses only the status and the message
 * prefix, because the rest contains user-defined table and column names.
 *
 * @param retryability whether sending it again can help
 * @param advice what to do, as a sentence; empty if the server's message is enough
 * @param ofEveryFrame whether the status blames the rows, though the target takes no rows at all
 */
public record FrameRefusal(Retryability retryability, String advice, boolean ofEveryFrame) {
  private FrameRefusal(Retryability retryability, String advice) {
    this(retryability, advice, false);
  }

  /** Whether sending the frame again can help. */
  public enum Retryability {
    /** Specific to this connection: the next one accepts the frame, regardless of policy. */
    NEW_CONNECTION,
    /** A transient server condition. */
    TRANSIENT,
    /** The cause is unknown. */
    UNCLEAR,
    /** The same bytes will be refused until the table or the server changes. */
    PERMANENT
  }

  /** A known server message prefix and its meaning. */
  private record Known(Category category, String prefix, FrameRefusal meaning) {}

  private static final FrameRefusal TRANSIENT = new FrameRefusal(Retryability.TRANSIENT, "");
  private static final FrameRefusal UNCLEAR = new FrameRefusal(Retryability.UNCLEAR, "");
  private static final FrameRefusal PERMANENT = new FrameRefusal(Retryability.PERMANENT, "");
  private static final FrameRefusal NEW_CONNECTION =
      new FrameRefusal(Retryability.NEW_CONNECTION, "");

  private static final String TABLE_LIMIT = "too many distinct tables, limit: ";

  private static final List<Known> KNOWN =
      List.of(
          new Known(
              Category.INTERNAL_ERROR,
              "failed to create table update details for: ",
              permanent(
                  "The table is missing, and the server cannot create it:"
                      + " line.auto.create.new.tables or line.auto.create.new.columns is off, or a"
                      + " table or column name is invalid. Create the table, or correct the"
                      + " name.")),
          new Known(
              Category.SCHEMA_MISMATCH,
              "cannot modify ",
              new FrameRefusal(
                  Retryability.PERMANENT,
                  "The target is a view, which takes no rows. Write to a table.",
                  true)),
          new Known(
              Category.SCHEMA_MISMATCH,
              "cannot insert into non-WAL table: ",
              permanent(
                  "QWP requires a WAL table. Run ALTER TABLE … SET TYPE WAL and restart the server,"
                      + " or use CREATE TABLE … TIMESTAMP(…) PARTITION BY … WAL.")),
          new Known(
              Category.SCHEMA_MISMATCH,
              "new columns not allowed [",
              permanent(
                  "Add the column with ALTER TABLE, or let the server add it"
                      + " (line.auto.create.new.columns).")),
          new Known(
              Category.SCHEMA_MISMATCH, "invalid column name [", permanent("Rename the column.")),
          new Known(Category.WRITE_ERROR, "designated timestamp", PERMANENT),
          new Known(Category.WRITE_ERROR, "invalid GeoHash column type: ", PERMANENT),
          new Known(Category.WRITE_ERROR, "cannot convert invalid UTF-8 sequence", PERMANENT),
          new Known(
              Category.INTERNAL_ERROR,
              "commit error: cached query plan cannot be used because table schema has changed [",
              NEW_CONNECTION),
          new Known(Category.WRITE_ERROR, TABLE_LIMIT, NEW_CONNECTION),
          new Known(Category.WRITE_ERROR, "dropped table discarded buffered rows", NEW_CONNECTION),
          new Known(Category.WRITE_ERROR, "renamed table discarded buffered rows", NEW_CONNECTION),
          new Known(Category.WRITE_ERROR, "table is being renamed", NEW_CONNECTION),
          new Known(
              Category.WRITE_ERROR,
              "table is suspended [",
              new FrameRefusal(
                  Retryability.TRANSIENT,
                  "The server takes no rows for a suspended table"
                      + " (cairo.wal.apply.suspended.write.denied); they wait for ALTER TABLE …"
                      + " RESUME WAL.")),
          new Known(Category.INTERNAL_ERROR, "No space left", TRANSIENT),
          new Known(Category.WRITE_ERROR, "No space left", TRANSIENT),
          new Known(Category.INTERNAL_ERROR, "could not ", TRANSIENT),
          new Known(Category.WRITE_ERROR, "global RSS memory limit exceeded [", TRANSIENT),
          new Known(Category.WRITE_ERROR, "metadata changed too many times", TRANSIENT),
          new Known(Category.WRITE_ERROR, "replica access is read-only", TRANSIENT),
          new Known(Category.WRITE_ERROR, "table busy [", TRANSIENT),
          new Known(Category.WRITE_ERROR, "table is dropped [", TRANSIENT));

  /** Classifies an error frame by its category and message. */
  public static FrameRefusal of(Category category, String text) {
    for (Known known : KNOWN) {
      if (known.category == category && text.startsWith(known.prefix)) {
        return known.meaning;
      }
    }
    return switch (category) {
      case SCHEMA_MISMATCH, PARSE_ERROR -> PERMANENT;
      case SECURITY_ERROR ->
          WriteDenial.of(text).map(denial -> permanent(denial.fix() + ".")).orElse(PERMANENT);
      case NOT_WRITABLE -> TRANSIENT;
      // A new connection resends the whole dictionary.
      case DICTIONARY_GAP -> NEW_CONNECTION;
      default -> UNCLEAR;
    };
  }

  /** Whether a connection has reached the server's {@code qwp.max.tables.per.connection}. */
  public static boolean isOfTableLimit(String text) {
    return text.startsWith(TABLE_LIMIT);
  }

  /** Appends the advice, if any, to the server's message. */
  public String explain(String text) {
    return advice.isEmpty() ? text : text + ". " + advice;
  }

  private static FrameRefusal permanent(String advice) {
    return new FrameRefusal(Retryability.PERMANENT, advice);
  }
}
