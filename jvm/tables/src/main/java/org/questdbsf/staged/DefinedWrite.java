package org.questdbsf.staged;

import java.util.Collection;
import org.questdbsf.staged.commit.Plan;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.Staging;

/** A {@link StagedWrite} whose staging table exists, with the definition that the target gets. */
public final class DefinedWrite {
  private final WriteScope scope;
  private final Staging staging;

  DefinedWrite(WriteScope scope, Staging staging) {
    this.scope = scope;
    this.staging = staging;
  }

  /** Plans the tasks; see {@link PreparedWrite#plan}. */
  public PlannedWrite plan(Collection<String> columns, boolean timedByServer) {
    return new PlannedWrite(scope, staging, columns, timedByServer);
  }

  /** Gives the target this definition and no row, for a statement that has no tasks. */
  public void commitWithoutRows() throws InterruptedException {
    Plan.Aim aim = Plan.Aim.ofDefinition(scope.request());
    new OpenWrite(scope, staging, aim, /* timedByServer= */ false, /* isLikeTarget= */ false)
        .commit(Committed.NONE);
  }
}
