package org.questdbsf.spark;

import java.io.Serializable;
import java.time.Instant;
import org.questdbsf.Stable;

/**
 * An error event in its old form.
 *
 * @deprecated import {@link org.questdbsf.spark.report.SfErrorEvent}
 */
@Deprecated
@Stable
public record SfErrorEvent(
    String category,
    String policy,
    int status,
    String message,
    String table,
    long fromFsn,
    long toFsn,
    long fromRow,
    long toRow,
    String queryId,
    long batch,
    int partition,
    String executorId,
    String host,
    String slot,
    String server,
    Instant at,
    String deadLetter,
    String describe)
    implements Serializable {

  static SfErrorEvent of(org.questdbsf.spark.report.SfErrorEvent e) {
    return new SfErrorEvent(
        e.category(),
        e.policy(),
        e.status(),
        e.message(),
        e.table(),
        e.fromFsn(),
        e.toFsn(),
        e.fromRow(),
        e.toRow(),
        e.queryId(),
        e.batch(),
        e.partition(),
        e.executorId(),
        e.host(),
        e.slot(),
        e.server(),
        e.at(),
        e.deadLetter(),
        e.describe());
  }
}
