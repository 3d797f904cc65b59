package org.questdbsf.config;

import java.util.Set;

/**
 * An operation in Spark that an {@link Option} can apply to. A merge and a repair inherit the
 * options of a catalog or a stream, but only those whose declaration names them.
 */
public enum Use {
  /** A read or an SQL statement. */
  READ,
  /** A stream or a batch write of the user. */
  WRITE,
  /**
   * The write of a MERGE or an UPDATE. It writes stored rows back, so it takes no option that would
   * reshape a row, leave one out, or create the table.
   */
  MERGE,
  /** The batch write by which a repair converts a stream's rows again. It uses no slots. */
  REPAIR,
  /** A repair's copy of the missing rows from its scratch table. They are converted already. */
  REPAIR_COPY,
  /** The parsing of JSON messages, which comes before the other steps of a write. */
  JSON;

  /** For a key that only the plain sender takes, or that Spark declares with another meaning. */
  public static final Set<Use> SENDER_ONLY = Set.of();

  public static final Set<Use> EVERY_WRITE = in(WRITE, MERGE, REPAIR, REPAIR_COPY);
  public static final Set<Use> EVERYWHERE = in(READ, WRITE, MERGE, REPAIR, REPAIR_COPY);

  public static Set<Use> in(Use... uses) {
    return Set.of(uses);
  }
}
