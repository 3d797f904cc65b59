package org.questdbsf.staged.recovery;

import static org.questdbsf.server.StagingSql.statement;

import java.util.Optional;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.rows.NewRows;

/**
 * Partitions of a table that may lack surviving rows, and all that is said about them. Reads,
 * appends and staged writes use the same words.
 *
 * @param withNewRows see {@link RestoreStatement#of}
 */
record Gap(StagedColumns columns, TimeRanges times, Cause cause, NewRows withNewRows) {
  Gap(StagedColumns columns, TimeRanges times, Cause cause) {
    this(columns, times, cause, /* withNewRows= */ null);
  }

  /**
   * Why the rows are not back.
   *
   * @param text whole sentences, in which {@link #STAGING} stands for the staging table
   * @param allowsInsert false if an insert would lose values or rows
   */
  record Cause(String text, boolean allowsInsert) {
    private static final String STAGING = "\0";

    private static final String CHOOSE =
        "Compare the two tables, in which the surviving rows have a negative _staged_row. Copy"
            + " those that are still missing, if any, and only then drop table '\0'.";

    private static Cause because(String reason, boolean allowsInsert) {
      return new Cause("They could not be restored automatically, because " + reason, allowsInsert);
    }

    /** The write is running, or no later one has looked at it. */
    static Cause unfinished(boolean hasSurvivors) {
      return new Cause(
          "If that write has failed, run it again: the next overwrite or DELETE on the table"
              + " restores them, or says why it cannot. If a repeat would apply a change twice, as"
              + " that of an additive MERGE would, run a DELETE that matches no row instead, which"
              + " finishes that write. Run no other statement for them while it is running.",
          hasSurvivors);
    }

    /** A later write has tried, for a reason that only a comparison of the tables would show. */
    static Cause kept(boolean hasSurvivors) {
      return new Cause(
          "They could not be restored automatically. The next overwrite or DELETE on the table"
              + " tries again, and gives the reason.",
          hasSurvivors);
    }

    static Cause otherValues() {
      return because(
          "the table has other rows with their timestamps, which may be reloaded or updated"
              + " versions of them. "
              + CHOOSE,
          true);
    }

    static Cause droppedLater() {
      return because(
          "the other rows of that write have arrived, so these partitions may have been dropped on"
              + " purpose. In that case, delete these whole partitions with DELETE.",
          true);
    }

    static Cause keptByEarlierRelease() {
      return because(
          "an earlier release kept them, and you may have deleted some on purpose since. " + CHOOSE,
          true);
    }

    static Cause superseded(Claim kept) {
      return because(
          ("a later overwrite or DELETE that has not succeeded may have replaced the rows %s. Run"
                  + " that write again. If you need the old rows instead, copy those with a"
                  + " negative _staged_row that the table lacks, and only then drop table '\0'.")
              .formatted(kept.superseded().and(kept.rewritten())),
          false);
    }

    static Cause lostRows() {
      return because("the server has lost rows of that table. " + CHOOSE, true);
    }

    static Cause lostClaim() {
      return because("the record of that write is gone.", true);
    }

    static Cause notStored() {
      return because("they were inserted, and the table does not show them.", true);
    }

    static Cause rejected(SqlFailure failure) {
      return because("the server rejected a statement (%s).".formatted(failure.describe()), true);
    }

    static Cause converted(String column) {
      return because(
          "column '%s' has another type now, which may change their values.".formatted(column),
          true);
    }

    static Cause repeatedKeys(TableDescription table) {
      return because(
          "the table's deduplication keys would merge some of them. The next overwrite or DELETE"
              + " restores them if you pause the table's writers and turn the keys off until then: "
              + statement("ALTER TABLE %s DEDUP DISABLE;", table.name()),
          false);
    }

    /** Why it is unknown which column of the table takes which staged values. */
    static Optional<Cause> ofColumns(StagedColumns columns) {
      String fix =
          "%s. Rename or drop it in table '\0' as you did in this table. The next overwrite or"
              + " DELETE then restores the rows.";
      String renamed = "column '%s' is gone, and may have been renamed to '%s'";
      Optional<String> reason =
          columns.hasReusedName()
              ? Optional.of("one of their columns has lost its name to another")
              : columns
                  .possibleRename()
                  .map(one -> renamed.formatted(one.getKey(), one.getValue()));
      return reason.map(why -> because(fix.formatted(why), false));
    }
  }

  Gap without(TimeRanges replaced) {
    return new Gap(columns, times.minus(replaced), cause);
  }

  Warning warning() {
    return new Warning(
        WarningCode.OVERWRITE_UNFINISHED,
        "Table '%s' may lack rows %s, because an overwrite or a DELETE has not finished rewriting these partitions. The rows are in table '%s'. %s"
            .formatted(columns.target().name(), times, columns.staging().name(), advice()));
  }

  /** Stops a write that would change these partitions without their survivors. */
  Obstacle obstacle() {
    return Obstacle.of(
            "an earlier overwrite or DELETE has not finished rewriting its partitions %s. Their surviving rows, which may be missing, are in table '%s'"
                .formatted(times, columns.staging().name()))
        .advising(advice());
  }

  private String advice() {
    Cause shown = cause.allowsInsert() ? Cause.ofColumns(columns).orElse(cause) : cause;
    String text = shown.text().replace(Cause.STAGING, columns.staging().name());
    if (columns.stagedKeys().stream().anyMatch(Names.ROW_ID::equalsIgnoreCase)) {
      text += " Do not append them from their source: with new row IDs, they would be duplicated.";
    }
    if (!shown.allowsInsert()) {
      return text;
    }
    String order = columns.sortsTies() ? ", perhaps in another order within a timestamp" : "";
    return "%s This QuestDB statement is safe to repeat once it has ended, and restores the rows that the table lacks%s: %s;"
        .formatted(
            text,
            columns.hasKeys() ? order : ", unless it has other rows with the same timestamp",
            RestoreStatement.of(columns, times, withNewRows));
  }
}
