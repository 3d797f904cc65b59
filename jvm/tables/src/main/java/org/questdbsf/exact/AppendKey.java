package org.questdbsf.exact;

/**
 * How a later attempt recognizes a write.
 *
 * @param stream the query's id, or the {@code txnAppId}; null for a plain append
 * @param batch the micro-batch, or the {@code txnVersion}
 * @param writer a hash of the {@code sender_id}; 0 without one
 * @param input a hash of the micro-batch's offsets; 0 if they are unknown
 * @param planned when Spark has planned the micro-batch, in epoch millis; 0 if that is unknown
 * @param unversioned the key that the write would have without its {@code txnVersion}, or null
 */
public record AppendKey(
    Kind kind,
    String stream,
    long batch,
    long writer,
    long input,
    long planned,
    AppendKey unversioned) {
  /** A batch append, which no later attempt can recognize. */
  public static final AppendKey PLAIN = new AppendKey(Kind.PLAIN, null, 0, 0, 0, 0, null);

  /** In the place of a stream's id. No query and no application can have it. */
  static final String GROUPS = "groups";

  /** The key of the markers that the groups of one write have for themselves. */
  static AppendKey ofGroups(long id) {
    return new AppendKey(Kind.PLAIN, GROUPS, id, 0, 0, 0, null);
  }

  boolean isOfGroups() {
    return GROUPS.equals(stream);
  }

  /** Who makes the write. */
  public enum Kind {
    PLAIN,
    /** The streaming sink, which has one write in each micro-batch. */
    SINK,
    FOREACH_BATCH,
    /** A batch append with {@code txnAppId} and {@code txnVersion}. */
    VERSION
  }

  /** The prefix keeps an application from using the id of a query. */
  public AppendKey withVersion(String application, long version) {
    return new AppendKey(Kind.VERSION, "app:" + application, version, 0, 0, 0, this);
  }

  /** Names the write at the start of a sentence. */
  public String describe() {
    return switch (kind) {
      case PLAIN -> "The append";
      case SINK -> "Micro-batch " + batch;
      case FOREACH_BATCH -> "A write of micro-batch " + batch;
      case VERSION -> "The append with txnVersion=" + batch;
    };
  }
}
