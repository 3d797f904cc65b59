package org.questdbsf.spark.write.lane;

import java.util.OptionalLong;
import javax.annotation.Nullable;
import org.questdbsf.admission.Erasures;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.TableValues;

/**
 * Stops a stream before a row that would erase a stored value in a column that it omits. The value
 * may have been stored at any time, so each block costs a query, but only while a column is
 * omitted.
 *
 * <p>A task that stores its rows on disk does not wait for an unavailable server, unless the driver
 * has found values in the time range of its rows.
 */
record ErasureGuard(LaneSettings settings, TableCheck check, TableLookups lookups) {
  /**
   * Throws COLUMNS_OMITTED if a row of the block would erase a value.
   *
   * @param isFirst whether it is the task's first block for its table
   * @param isCastByLoop whether its timestamps are not yet those that the table will get
   */
  void check(TableBlock block, boolean isFirst, boolean isCastByLoop) throws InterruptedException {
    if (!settings.isInStream() || settings.isStaged() || block.designatedType() == null) {
      return;
    }
    RowGuards.Values atStart = settings.guards().values();
    boolean isAtRisk = atStart != null && atStart.concerns(block);
    if (isAtRisk && (!atStart.isCurrent() || isCastByLoop)) {
      throw atStart.unknown("the table was lagging or could not be read when the stream started");
    }
    TableState state = isCastByLoop ? null : stateOf(block.table(), isFirst, isAtRisk);
    if (state == null || state.table() == null) {
      if (isAtRisk) {
        throw atStart.unknown("the table cannot be looked up");
      }
      return;
    }
    SqlFailure failure = failureOfCheck(block, state, isFirst, isAtRisk);
    if (failure != null) { // the query may have named a column that was dropped
      TableState fresh =
          lookups.fetch(
              block.table(), settings, /* bypassCache= */ true, /* withPartitions= */ false);
      if (fresh != null && fresh.table() == null) {
        return; // the send loop deals with a missing table
      } else if (fresh != null && !fresh.table().equals(state.table())) {
        state = fresh;
        failure = failureOfCheck(block, state, isFirst, isAtRisk);
      }
    }
    if (failure != null && isAtRisk) {
      throw atStart.unknown(failure.describeForUser());
    } else if (failure != null) {
      StoredValues stored = check.known().valuesOf(state);
      erasable(state)
          .warn(
              stored.sql(),
              stored.host(),
              SenderSettings.rules(settings.options()),
              /* mayErase= */ true);
    }
  }

  private OmittedColumns erasable(TableState state) {
    return new TableValues(settings.options(), settings.plan(), state.table()).erasable();
  }

  /** Compares the keys. Returns the failure of a query that the server rejects, or null. */
  @Nullable
  private SqlFailure failureOfCheck(
      TableBlock block, TableState state, boolean isFirst, boolean isAtRisk)
      throws InterruptedException {
    OmittedColumns omitted = erasable(state);
    if (omitted.isEmpty()) {
      return null;
    }
    if (!isAtRisk && settings.options().commitOn().onDisk()) {
      check.known().inquire(state, stored -> compare(stored, omitted, block, isFirst));
      return null;
    }
    try {
      lookups.patiently(
          block.table(),
          settings,
          () -> {
            compare(check.known().valuesOf(state), omitted, block, isFirst);
            return state;
          });
      return null;
    } catch (SqlFailure e) {
      return e;
    }
  }

  /** Looks the table up only if the driver has seen other columns than the lane knows. */
  @Nullable
  private TableState stateOf(String table, boolean isFirst, boolean isAtRisk)
      throws InterruptedException {
    TableState cached = check.known().get(table);
    TableDescription seen = cached == null ? null : cached.table();
    int told = check.toldColumns(table);
    boolean isOutdated =
        (seen == null
                ? told > settings.plan().inOrder().size()
                : told > 0 && told != seen.columns().size())
            || (seen == null && !settings.guards().omitted().isEmpty());
    if (isAtRisk && seen == null) {
      return lookups.awaitTable(table, settings);
    }
    return isFirst && isOutdated && mayUpsert(seen)
        ? lookups.fetch(
            table, settings, /* bypassCache= */ seen != null, /* withPartitions= */ false)
        : cached;
  }

  private boolean mayUpsert(@Nullable TableDescription seen) {
    return seen == null ? settings.route() != Route.Held.EXACT : !seen.dedupKeys().isEmpty();
  }

  private static void compare(
      StoredValues stored, OmittedColumns omitted, TableBlock block, boolean isFirst)
      throws SqlFailure, InterruptedException {
    if (isFirst) {
      stored.awaitApplied(); // a table that lags further must not stop the stream
    }
    OptionalLong micros = new Erasures(stored, omitted.names()).in(block);
    if (micros.isPresent()) {
      throw new SfException(
          ErrorCode.COLUMNS_OMITTED,
          "the rows lack the %s. The stream's row at %s would erase a value that may be stored there under its deduplication keys. %s"
              .formatted(
                  omitted,
                  new TimeSpan(micros.getAsLong(), micros.getAsLong()).oldest(),
                  omitted.adviceToKeep()));
    }
  }
}
