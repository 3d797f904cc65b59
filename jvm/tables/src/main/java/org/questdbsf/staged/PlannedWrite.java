package org.questdbsf.staged;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.commit.Plan;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.rows.Numbering;
import org.questdbsf.staged.rows.Staging;

/** A {@link StagedWrite} that can tell its tasks how to write their rows. */
public final class PlannedWrite {
  private final WriteScope scope;
  private final Staging defined; // null unless the write brings its own definition
  private final TableDescription definition;
  private final boolean timedByServer;
  private final Numbering numbering;

  PlannedWrite(
      WriteScope scope, Staging defined, Collection<String> columns, boolean timedByServer) {
    if (timedByServer
        && scope.request().replaced() instanceof Replaced.Touched days
        && (days.isByTimeAlone() || days.partitioning().includesTime())) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "a dynamic overwrite of table '%s' needs rows with their own times, and these get the server's. Set timestamp, or create the table with PARTITIONED BY (days(ts)). To replace all rows, set partitionOverwriteMode=static."
              .formatted(scope.request().table()));
    }
    this.scope = scope;
    this.defined = defined;
    this.definition = defined == null ? scope.context().target().table() : defined.asCreated();
    this.timedByServer = timedByServer;
    this.numbering = Numbering.fits(definition, columns) ? Numbering.ROWS : Numbering.NONE;
  }

  /** The request as it applies to the target. */
  public StagedRequest request() {
    return scope.request();
  }

  /** How tasks number their rows, so that the commit can leave out the duplicates of retries. */
  public Numbering numbering() {
    return numbering;
  }

  /** The deduplication keys that the new rows will have. */
  public List<String> keys() {
    return definition.dedupKeys();
  }

  /** The TTL that tasks must apply, because the staging table's own is turned off. */
  public Optional<String> ttl() {
    return rewritesStoredRows() ? Optional.empty() : definition.ttl();
  }

  /**
   * Whether the rows may be stored ones. Those can be older than the TTL while their partition
   * lasts, so only the commit judges their age.
   */
  public boolean rewritesStoredRows() {
    return scope.merge() != null;
  }

  /** Readies the staging table for the tasks. */
  public OpenWrite open() throws InterruptedException {
    StagedRequest request = scope.request();
    Plan.Aim aim = defined == null ? Plan.Aim.of(request) : Plan.Aim.ofDefinition(request);
    Staging staging = defined == null ? scope.createStaging(/* statement= */ null) : defined;
    boolean isLikeTarget = false;
    try {
      isLikeTarget =
          aim == Plan.Aim.REPLACE_ALL && scope.context().target().isLike(request.names().staging());
      scope.expectLateRows(true);
      staging.addHiddenColumn(numbering, timedByServer);
    } catch (SqlFailure e) {
      scope.stop(request.withoutStaging(e));
    } catch (Obstacle e) {
      scope.stop(e);
    }
    scope.context().steps().accept("writing to the staging table");
    return new OpenWrite(scope, staging, aim, timedByServer, isLikeTarget);
  }
}
