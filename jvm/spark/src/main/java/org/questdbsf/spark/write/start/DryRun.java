package org.questdbsf.spark.write.start;

import java.util.List;
import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.ImpliedOptions;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.start.StartCheck.Reach;

/**
 * Takes the steps of a {@link StartCheck} without beginning a write, and logs nothing. An instance
 * serves one call. Each throws the error with which the write would fail.
 */
public final class DryRun {
  private final StartCheck check;

  /**
   * Prepares the checks.
   *
   * @throws SfException NAME_INVALID if two columns would have the same name
   */
  public DryRun(SfOptions options, StructType frame, boolean streaming, String queryId) {
    this.check = new StartCheck(options, frame, streaming, queryId);
  }

  /** Runs the checks, and creates nothing. */
  public void rehearse() throws InterruptedException {
    if (check.facts().isInBatch()) {
      SparkRules.checkReplacement(options());
    }
    check.rehearse(Reach.READ);
  }

  /**
   * Shows what the write would do, and changes nothing on a server. A missing table that may not be
   * created is a result, not an error.
   *
   * @param connects false if it is known that no server answers
   */
  public WritePreview preview(boolean connects) throws InterruptedException {
    TargetLookup target = check.rehearse(connects ? Reach.READ : Reach.NONE);
    return new WritePreview(
        options(),
        check.facts().plan(),
        target.status(),
        check.spec() == null ? "rows name the tables" : target.note(),
        target.isMissing() ? check.spec().createDdl() : null,
        check.ownWarnings().stream()
            .filter(one -> !options().ignoredWarnings().hides(one.code()))
            .toList());
  }

  /**
   * The result of {@link #createTable}.
   *
   * @param outage why no server has checked the table; null if one has
   * @param outageMillis how long the write would wait for a server; 0 for no limit
   * @param newColumns the statements that add the columns which the rows would add
   */
  public record Setup(@Nullable String outage, long outageMillis, List<String> newColumns) {}

  /**
   * Checks and creates the table as the write does, and records the types of its new columns.
   *
   * @param rows are read if they decide a new table's time
   */
  public Setup createTable(Dataset<?> rows) throws InterruptedException {
    check.rowsFrom(() -> Optional.of(rows));
    TargetLookup target = check.rehearse(Reach.TABLE);
    return new Setup(
        target.outage(),
        check.config().reconnectMaxDurationMillis(),
        target.admitted() == null ? List.of() : check.spec().additionsTo(target.admitted()));
  }

  /** How each column fits a table, also after a check has failed. */
  public List<SchemaCheck.ColumnMatch> columns(TableDescription table) {
    StructType schema = check.facts().flat().schema();
    return SchemaCheck.columns(ImpliedOptions.of(options(), schema, table, false), schema, table);
  }

  /** The options with the defaults that the checks have filled in so far. */
  public SfOptions options() {
    return check.facts().options();
  }
}
