package org.questdbsf.spark.write.commit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.questdbsf.exact.HeldGroups;
import org.questdbsf.exact.Part;
import org.questdbsf.exact.StagedRows;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.frame.FrameHash;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.write.lane.HeldFrame;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.TaskLanes;

/**
 * Cuts the frames of accepted tasks into groups, and gives each a lane whose log is a temporary
 * file. Not thread-safe.
 */
final class DriverGroups implements HeldGroups {
  /** Beyond this, one write would take too many of a server's connections. */
  static final int MOST_GROUPS = 64;

  /** Such a segment takes no space until it is filled, and equal sizes share a pool. */
  private static final long LEAST_SEGMENT_BYTES = 8 << 20;

  /**
   * Each open group keeps its symbols in the heap, of which those of a write may take this part.
   */
  private static final int HEAP_SHARE = 8;

  private static final int SYMBOL_OVERHEAD_BYTES = 32;

  /** The open groups of all writes, by their servers. */
  private static final PerContext<Map<List<Endpoint>, AtomicInteger>> OPEN =
      PerContext.of(ConcurrentHashMap::new);

  private final CommitLanes lanes;
  private final SpillFile spill;
  private final Path folder;
  private final String stagingPrefix;
  private final int connections;
  private final AtomicInteger openOfAllWrites;
  private final Set<Long> attempts = new HashSet<>();
  private final List<HeldFrame> frames = new ArrayList<>();
  private int cutFrames;
  private int groups;
  private int open;
  private long symbolBytes;
  private boolean hasAllRows;
  private String obstacle; // null if there is none

  /** Takes how many groups all writes to these servers may have open. */
  DriverGroups(
      CommitLanes lanes, SpillFile spill, Path folder, String stagingPrefix, int connections) {
    this.lanes = lanes;
    this.spill = spill;
    this.folder = folder;
    this.stagingPrefix = stagingPrefix;
    this.connections = connections;
    this.openOfAllWrites =
        OPEN.in(EngineContext.shared())
            .computeIfAbsent(lanes.ofWrite.config().endpoints(), any -> new AtomicInteger());
  }

  /** Takes the results that Spark has accepted, and ignores those that it has already. */
  void add(List<HeldOutput.Result> results, boolean areAll) {
    for (HeldOutput.Result task :
        results.stream().sorted(Comparator.comparingLong(HeldOutput.Result::attempt)).toList()) {
      if (attempts.add(task.attempt())) {
        frames.addAll(task.frames());
      }
    }
    hasAllRows = areAll;
  }

  @Override
  public Optional<Group> next(long rowLimit) {
    int end = endOfGroup(cutFrames, rowLimit);
    if (end == cutFrames || end == frames.size() && !hasAllRows) {
      return Optional.empty();
    }
    if (hasAllRows && end < frames.size() && endOfGroup(end, rowLimit) == frames.size()) {
      end = Math.min(end, middleOfRest()); // so that the server takes the last two side by side
    }
    Group group = new Frames(List.copyOf(frames.subList(cutFrames, end)), ++groups);
    cutFrames = end;
    return Optional.of(group);
  }

  /** The end of the largest group that begins with a frame. */
  private int endOfGroup(int first, long rowLimit) {
    long rows = 0;
    long symbols = 0;
    for (int end = first; end < frames.size(); end++) {
      rows += frames.get(end).size().rows();
      symbols += frames.get(end).size().symbols();
      if (end > first && (rows >= rowLimit || symbols > QwpLimits.MAX_SYMBOLS)) {
        return end;
      }
    }
    return frames.size();
  }

  /** The end of the first frames that have half of the rows that are not cut yet. */
  private int middleOfRest() {
    long rest = rowsOf(frames.subList(cutFrames, frames.size()));
    int end = cutFrames;
    for (long rows = 0; 2 * rows < rest; end++) {
      rows += frames.get(end).size().rows();
    }
    return end;
  }

  private static long rowsOf(List<HeldFrame> some) {
    return some.stream().mapToLong(frame -> frame.size().rows()).sum();
  }

  @Override
  public boolean areAllCut() {
    return hasAllRows && cutFrames == frames.size();
  }

  @Override
  public void rewind() {
    cutFrames = 0;
  }

  /** A task stages rows only after the driver has refused them. */
  @Override
  public Optional<String> obstacle() {
    return Optional.ofNullable(obstacle).or(spill::refusal);
  }

  private boolean takeConnection() {
    if (open >= MOST_GROUPS) {
      obstacle = "it needs over %s groups".formatted(MOST_GROUPS);
    } else if (symbolBytes > Runtime.getRuntime().maxMemory() / HEAP_SHARE) {
      obstacle = "its symbols take too much of the driver's memory";
    } else if (openOfAllWrites.getAndUpdate(n -> n < connections ? n + 1 : n) >= connections) {
      obstacle = "max_connections leaves room for only %s groups".formatted(connections);
    } else {
      open++;
      return true;
    }
    return false;
  }

  private final class Frames implements Group {
    private final List<HeldFrame> own;
    private final Part part;
    private final String prefix;
    private TaskLanes loan; // null without a connection
    private Lane lane; // of the last loan
    private long ownSymbolBytes;
    private StagedRows staged; // null unless its rows are in a staging table

    Frames(List<HeldFrame> own, int number) {
      this.own = own;
      this.prefix = stagingPrefix + "_" + number;
      this.part =
          new Part(
              own.get(0).table(),
              rowsOf(own),
              FrameHash.NONE,
              own.stream().map(HeldFrame::times).reduce(TimeSpan.NONE, TimeSpan::plus));
    }

    @Override
    public Part part() {
      return part;
    }

    @Override
    public Optional<Transaction> begin() throws InterruptedException {
      close(); // an interrupt may have ended the last call
      long segmentBytes = Math.max(LEAST_SEGMENT_BYTES, CommitLanes.segmentBytes(own));
      LaneSettings settings = lanes.ofWrite.forGroups(segmentBytes, folder);
      TaskLanes fresh = new TaskLanes(lanes.pools, settings);
      if (!takeConnection()) {
        return Optional.empty();
      }
      loan = fresh;
      lane = loan.borrow();
      Transaction transaction = lanes.begin(lane, settings, own);
      SymbolDictionary symbols = lane.sender().dictionary();
      ownSymbolBytes =
          symbols.encodedBytes(0, symbols.size()) + (long) SYMBOL_OVERHEAD_BYTES * symbols.size();
      symbolBytes += ownSymbolBytes;
      return Optional.of(transaction);
    }

    @Override
    public Sender sender() {
      return lane.sender();
    }

    /** The lane is never used again, because only its end frees its file. */
    @Override
    public void close() {
      if (loan != null) {
        lanes.noteFailure(lane);
        loan.release(false);
        loan = null;
        open--;
        openOfAllWrites.decrementAndGet();
        symbolBytes -= ownSymbolBytes;
        ownSymbolBytes = 0;
      }
    }

    @Override
    public StagedRows stage(Part same) throws InterruptedException {
      if (staged == null) {
        CommitLanes.Staged sent = lanes.stage(own, prefix);
        staged =
            new StagedRows(
                StagedRows.name(prefix, part.table()),
                Map.of(Holding.DRIVER, sent.rows()),
                sent.dropped());
      }
      return staged;
    }

    @Override
    public Optional<StagedRows> unstage(Part same) {
      Optional<StagedRows> was = Optional.ofNullable(staged);
      staged = null;
      return was;
    }
  }
}
