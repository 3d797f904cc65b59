package org.questdbsf.spark.write.lane;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.exact.MarkerTables;
import org.questdbsf.exact.Part;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.FrameHash;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;

/**
 * The rows that one task attempt leaves to the driver. It keeps their frames in memory until they
 * exceed its share. It then sends them all to the driver's disk, or, if the driver refuses them, to
 * staging tables. Not thread-safe.
 */
public final class HeldOutput {
  /**
   * What the driver gets.
   *
   * @param spellings the names of the tables as the user gave them, by their lower case
   * @param frames those that are not staged
   * @param staged the rows in the staging tables, by the lower-case names of the user's tables
   * @param dropped the most of them that the task's lanes have dropped
   */
  public record Result(
      long attempt,
      List<Part> parts,
      Map<String, String> spellings,
      List<HeldFrame> frames,
      Map<String, Long> staged,
      long dropped)
      implements Serializable {
    /** The size of the frames. */
    public long bytes() {
      return frames.stream().mapToLong(frame -> frame.size().bytes()).sum();
    }

    /** Whether the task has kept within its share. */
    public boolean isInMemory() {
      return staged.isEmpty() && frames.stream().noneMatch(HeldFrame::isSpilled);
    }
  }

  private final Holding holding;
  private final long attempt;
  private final StagingWriter staging;
  private final List<HeldFrame> inMemory = new ArrayList<>();
  private final List<HeldFrame> spilled = new ArrayList<>();
  private final Map<String, Part> parts = new LinkedHashMap<>();
  private final Map<String, String> spellings = new HashMap<>();
  private final Set<String> varying;
  private Spill spill; // null if there is none, or once it has refused a frame
  private long bytes;
  private long rows;

  /** Takes the result of {@link Holding#attemptOf}. */
  public HeldOutput(LaneSettings settings, Holding holding, long attempt) {
    this.holding = holding;
    this.attempt = attempt;
    this.spill = holding.spill();
    this.staging = new StagingWriter(settings, holding.stagingPrefix(), attempt);
    this.varying = new HashSet<>(holding.varying());
    RowPlan.ColumnPlan time = settings.plan().designated();
    if (time != null && varying.contains(Names.fold(time.name()))) {
      varying.add(FrameHash.TIME);
    }
  }

  /**
   * Takes the rows of a block, and clears it. Returns whether it has published frames on the lane.
   */
  boolean add(Lane lane, TableBlock block, RowRange range) throws InterruptedException {
    int count = block.rows();
    TimeSpan times =
        block.designatedType() == null
            ? TimeSpan.NONE
            : new TimeSpan(block.oldestMicros(0, count), block.newestMicros(0, count));
    FrameHash hash = FrameHash.NONE;
    for (byte[] encoded : new HeldFrames(lane.sender()).encode(block)) {
      StoredFrame frame = StoredFrame.selfContained(encoded);
      hash = holding.hashesRows() ? hash.plus(FrameHash.of(frame, varying)) : hash;
      bytes += encoded.length;
      var size = HeldFrame.Size.of(frame, encoded.length);
      inMemory.add(new HeldFrame(range, times, size, encoded, /* position= */ 0));
    }
    rows += count;
    String table = Names.fold(block.table());
    spellings.putIfAbsent(table, block.table());
    parts.merge(table, new Part(table, count, hash, times), Part::plus);
    if (bytes <= holding.shareBytes() && rows < MarkerTables.USUAL_ROW_LIMIT) {
      return false;
    }
    for (HeldFrame frame : inMemory) {
      long position = spill == null ? Spill.REFUSED : spill.put(frame.bytes());
      if (position == Spill.ENDED) {
        throw new InterruptedException("the write has ended");
      } else if (position == Spill.REFUSED) {
        spill = null;
        staging.publish(lane, frame.rows(), StoredFrame.selfContained(frame.bytes()));
      } else {
        spilled.add(frame.spilledTo(position));
      }
    }
    inMemory.clear();
    return spill == null;
  }

  /** Call this once the staged frames are acknowledged. */
  public Result result(long dropped) {
    List<HeldFrame> frames = Stream.concat(spilled.stream(), inMemory.stream()).toList();
    return new Result(
        attempt, List.copyOf(parts.values()), spellings, frames, staging.rowsByTable(), dropped);
  }
}
