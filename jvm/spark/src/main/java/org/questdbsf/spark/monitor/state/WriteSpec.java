package org.questdbsf.spark.monitor.state;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.annotation.Nullable;
import org.questdbsf.qwp.Names;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * The unchanging description of one write, as the driver registers it: a {@linkplain
 * org.questdbsf.spark run} of the streaming sink, or one batch write.
 *
 * @param run labels the executors' reports; its {@code queryId} is the {@link #writeId}
 * @param queryId the id that users ask for; in {@code foreachBatch}, the stream's id
 * @param settings absent for a write that was refused at its start, on which {@link #slotFamily},
 *     {@link #lanesKey} and {@link #adoptsSlot} must not be called
 * @param lanes fetches reports on the write's lanes; only code outside this package calls it
 */
public record WriteSpec(
    RunId run,
    String queryId,
    Kind kind,
    SfOptions options,
    @Nullable LaneSettings settings,
    Lanes lanes) {
  /** The micro-batch of a write outside any stream. */
  public static final long NO_BATCH = Long.MAX_VALUE;

  /**
   * How the user writes: by the streaming sink, within {@code foreachBatch}, or outside any stream.
   */
  public enum Kind {
    SINK,
    FOREACH_BATCH,
    BATCH
  }

  /** Fetches reports on a write's lanes. */
  @FunctionalInterface
  public interface Lanes {
    Lanes NONE = settings -> Optional.empty();

    /** Returns the report of this JVM's lanes, which exist only in local mode. */
    Optional<TaskReport> report(LaneSettings settings);

    /** Asks the executors to scan {@code sf_dir}. On a cluster this runs a Spark job. Blocking. */
    default List<TaskReport> look(LaneSettings settings) throws InterruptedException {
      return List.of();
    }
  }

  public static WriteSpec of(String queryId, Kind kind, LaneSettings settings, Lanes lanes) {
    String writeId = settings.queryId();
    RunId run = new RunId(writeId, settings.run());
    return new WriteSpec(run, queryId, kind, settings.options(), settings, lanes);
  }

  /** The write's own id, also within a {@code foreachBatch}. */
  String writeId() {
    return run.queryId();
  }

  public boolean hasSlots() {
    return options.isSet(SfOption.SF_DIR);
  }

  /** A key for the write's slots: {@code sf_dir} and {@code sender_id}. */
  public List<String> slotFamily() {
    return List.of(options.get(SfOption.SF_DIR), settings.senderId());
  }

  /** A key for the table (address and name), whatever the write's other options. */
  List<String> tableKey() {
    return List.of(options.text(SfOption.ADDR).orElse(""), Names.fold(options.actualTarget()));
  }

  /** This write as a query of its own, under its own id instead of its stream's. */
  WriteSpec asBatchWrite() {
    return new WriteSpec(run, writeId(), Kind.BATCH, options, settings, lanes);
  }

  /** Whether tasks commit once their rows are on disk, before a server has the rows. */
  boolean commitsOnDisk() {
    return options.commitOn().onDisk();
  }

  /** Whether the rows go to a staging table first, from which they are copied to the target. */
  boolean usesStagingTable() {
    return settings != null && settings.isStaged();
  }

  /** Writes with equal keys share lanes. A sink keeps its key when restarted with other options. */
  String lanesKey() {
    return kind == Kind.SINK ? queryId : settings.identity();
  }

  /**
   * Whether this write's executors send the rows that were left behind in the slot with this path.
   * The further slots of {@code drain_orphans=all} do not count: they may belong to another target,
   * which only an executor can tell.
   */
  boolean adoptsSlot(String slot) {
    Path path = Path.of(slot).normalize();
    boolean adopts = hasSlots() && !options.is(SfOption.DRAIN_ORPHANS, "off");
    return adopts
        && Path.of(options.get(SfOption.SF_DIR)).normalize().equals(path.getParent())
        && SlotInfo.isOf(path.getFileName().toString(), settings.senderId());
  }
}
