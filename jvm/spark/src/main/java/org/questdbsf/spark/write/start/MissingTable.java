package org.questdbsf.spark.write.start;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.Partitioning;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableNotes;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.spark.internals.SessionSettings;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.NewTables;
import org.questdbsf.spark.write.plan.OwnTimestamps;
import org.questdbsf.spark.write.plan.RowPlan;

/**
 * Decides for one {@link StartCheck} whether a missing table is created, and with which timestamp.
 */
final class MissingTable {
  private final FlatSchema flat;
  private final StructType frame;
  private final boolean streaming;
  @Nullable private final EnclosingBatch enclosing;
  private final TargetLookup target;
  private Supplier<Optional<Dataset<?>>> rows = Optional::empty;
  private boolean isIdle;
  private OnMissingTable action;
  @Nullable private NewTableTime newTime; // null unless the connector chooses a new table's time

  MissingTable(
      FlatSchema flat,
      StructType frame,
      boolean streaming,
      @Nullable EnclosingBatch enclosing,
      TargetLookup target) {
    this.flat = flat;
    this.frame = frame;
    this.streaming = streaming;
    this.enclosing = enclosing;
    this.target = target;
  }

  void rowsFrom(Supplier<Optional<Dataset<?>>> source) {
    rows = source;
  }

  /** Says that the write is a stream without input. */
  void forIdleStream() {
    isIdle = true;
  }

  /**
   * Call this after the lookup. Returns the options, with the choices for a new table.
   *
   * @param answers whether a server has said if the table exists
   */
  SfOptions decide(SfOptions options, boolean answers, Consumer<Warning> warnings) {
    action = actionFor(options, answers);
    if (!target.isMissing() || !action.creates()) {
      return options;
    }
    Optional<SfException> namesake =
        new NewTables(catalogs(), TableNotes.NONE).objectionTo(options.get(SfOption.TABLE));
    if (namesake.isPresent()) {
      throw namesake.get();
    }
    return ofNewTable(options, warnings);
  }

  private static Set<String> catalogs() {
    return NewTables.catalogsIn(
        SessionSettings.ofActiveSession().isEmpty()
            ? Map.of()
            : SessionSettings.all(SparkSession.active()));
  }

  /** How lanes create a table that the driver could not, or that the rows name. */
  NewTables forLanes(SfOptions options) {
    var columns = new PartitionColumns(options, flat.schema());
    Partitioning named = columns.of(options.text(SfOption.TIMESTAMP));
    return new NewTables(
        catalogs(),
        new TableNotes(
            named.columns().isEmpty() ? List.of() : named.entries(),
            newTime != null && !newTime.isHidden()));
  }

  OnMissingTable action() {
    return action;
  }

  /**
   * By default, a table is created only once. A stream that is past its first micro-batch has
   * written its table, and a new one would hide the loss of those rows. The function of {@code
   * foreachBatch} may name a new table at any time, so its caller checks a missing one.
   */
  private OnMissingTable actionFor(SfOptions options, boolean answers) {
    if (options.createsTable()) {
      return OnMissingTable.CREATE;
    }
    boolean mayBeNew =
        options.text(SfOption.TABLE).isEmpty()
            || (answers ? target.isMissing() && !(streaming && resumes()) : !isIdle && !resumes());
    return options.mayCreateTable() && mayBeNew ? OnMissingTable.CREATE_ONCE : OnMissingTable.FAIL;
  }

  /** Whether the write belongs to a stream that is past its first micro-batch. */
  boolean resumes() {
    EnclosingBatch batch = streaming ? MicroBatches.enclosingBatch() : enclosing;
    return batch != null && batch.number() > 0;
  }

  private SfOptions ofNewTable(SfOptions given, Consumer<Warning> warnings) {
    // Another spelling of create_table would give later writes other lanes.
    SfOptions options = given.createsTable() ? given : given.with(SfOption.CREATE_TABLE, "on");
    Optional<String> date = new PartitionColumns(options, flat.schema()).date();
    if (options.isSet(SfOption.TIMESTAMP) || options.on(SfOption.SERVER_TIMESTAMP)) {
      return options;
    }
    if (date.isPresent()) {
      return options.with(SfOption.TIMESTAMP, date.get());
    }
    newTime = new NewTableTime(flat, frame, streaming ? null : rows.get().orElse(null), streaming);
    options = newTime.addTo(options);
    newTime.warning().ifPresent(warnings);
    return options;
  }

  boolean choosesTime() {
    return newTime != null;
  }

  /** Rejects rows without a designated timestamp that must not get the server's time. */
  void checkServerTime(SfOptions options, RowPlan plan) {
    if (target.isMissing() && !action.creates() && options.mayCreateTable()) {
      return; // the loss of the table is the error to report
    }
    TableDescription live = target.live();
    boolean isHidden = choosesTime() || (live != null && HiddenTime.hides(live.designated()));
    if (streaming && !isIdle && (!isHidden || options.isSet(SfOption.UPDATE_KEYS))) {
      OptionRules.requireTimestamp(options);
    }
    OptionRules.checkServerTime(options);
    Optional<SfException> unused = new OwnTimestamps(options, plan, /* table= */ null).rejection();
    if (options.text(SfOption.TABLE).isEmpty() && unused.isPresent()) {
      throw unused.get();
    }
  }

  /** Records the chosen timestamp, if the table has been created. */
  void recordChoice(ConnectSettings servers) {
    if (newTime != null && target.admitted() != null) {
      newTime.record(new ServerTables(servers), target.admitted());
    }
  }
}
