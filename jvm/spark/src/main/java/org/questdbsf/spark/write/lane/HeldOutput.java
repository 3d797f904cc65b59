package org.questdbsf.spark.write.lane;

import java.io.Serializable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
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
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.spark.write.plan.RowPlan;

/**
 * The rows that one task attempt leaves to the driver. A few frames return with its result, and
 * more go to the driver's disk. If the driver refuses them, they stay in memory up to the task's
 * share, and go to staging tables beyond it. Not thread-safe.
 */
public final class HeldOutput {
  /** Spark copies a larger result many times, and sends it only after the task has ended. */
  private static final long MOST_RESULT_BYTES = 512 << 10;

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

    /** Whether the driver may keep all of the task's rows in memory. */
    public boolean fits(Holding holding) {
      return staged.isEmpty() && bytes() <= holding.shareBytes();
    }
  }

  private final Holding holding;
  private final long attempt;
  private final StagingWriter staging;
  private final Queue<HeldFrame> inMemory = new ArrayDeque<>();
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
    Route.checkSize(bytes, holding.maxBytes());
    rows += count;
    String table = Names.fold(block.table());
    spellings.putIfAbsent(table, block.table());
    parts.merge(table, new Part(table, count, hash, times), Part::plus);
    boolean fits = bytes <= holding.shareBytes() && rows < MarkerTables.USUAL_ROW_LIMIT;
    if (!fits || bytes > MOST_RESULT_BYTES) {
      spillAll();
    }
    if (fits || inMemory.isEmpty()) {
      return false;
    }
    while (!inMemory.isEmpty()) {
      HeldFrame frame = inMemory.remove();
      staging.publish(lane, frame.rows(), StoredFrame.selfContained(frame.bytes()));
    }
    return true;
  }

  private void spillAll() throws InterruptedException {
    while (spill != null && !inMemory.isEmpty()) {
      long position = spill.put(inMemory.element().bytes());
      if (position == Spill.ENDED) {
        throw new InterruptedException("the write has ended");
      } else if (position == Spill.REFUSED) {
        spill = null;
      } else {
        spilled.add(inMemory.remove().spilledTo(position));
      }
    }
  }

  /** Call this once the staged frames are acknowledged. */
  public Result result(long dropped) {
    List<HeldFrame> frames = Stream.concat(spilled.stream(), inMemory.stream()).toList();
    return new Result(
        attempt, List.copyOf(parts.values()), spellings, frames, staging.rowsByTable(), dropped);
  }
}
