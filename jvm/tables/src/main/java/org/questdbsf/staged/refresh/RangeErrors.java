package org.questdbsf.staged.refresh;

import static org.questdbsf.metadata.Sql.literal;

import java.util.Optional;
import org.questdbsf.net.ResponseSanitizer;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.server.StagingSql;
import org.questdbsf.views.MaterializedView;

/**
 * Reads why the range refresh of a materialized view has failed. Older servers invalidate the view.
 * From QuestDB 10.4 on it stays valid, and only a column of {@code materialized_views()} has the
 * error, until the next range refresh succeeds.
 */
record RangeErrors(StagingSql db, MaterializedView view) {
  private static final String COLUMN = "last_refresh_error";

  /** Whether the server has that column. */
  boolean areReported() throws SqlFailure, InterruptedException {
    return state().columns().contains(COLUMN);
  }

  /** The error of the last range refresh. Call this only if errors {@link #areReported}. */
  Optional<String> last() throws SqlFailure, InterruptedException {
    SqlResult state = state();
    if (!state.rows().isEmpty() && state.value(0, COLUMN) instanceof String error) {
      return Optional.of(ResponseSanitizer.of(null).clean(error));
    }
    return Optional.empty();
  }

  private SqlResult state() throws SqlFailure, InterruptedException {
    String query = "SELECT * FROM materialized_views() WHERE view_name = " + literal(view.name());
    return db.sql().query(db.host(), query);
  }
}
