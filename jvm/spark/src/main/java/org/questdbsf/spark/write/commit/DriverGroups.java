package org.questdbsf.spark.write.commit;

import java.nio.file.Path;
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
import org.questdbsf.exact.TemporaryTables;
import org.questdbsf.net.Endpoint;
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
import org.questdbsf.staged.insert.StagedRows;

/**
 * The groups of the accepted tasks' frames. Each gets a lane whose log is a temporary file. Not
 * thread-safe.
 */
final class DriverGroups implements HeldGroups {
  /** Beyond this, one write would take too many of a server's connections. */
  static final int MOST_GROUPS = 64;

  /** If connections abound, so many more groups may be small, for the order of time. */
  private static final int MOST_SPARE_GROUPS = 8;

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
  private final int spareGroups;
  private final GroupCutter cutter;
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
    this.spareGroups = Math.max(0, Math.min(connections - MOST_GROUPS, MOST_SPARE_GROUPS));
    this.cutter = new GroupCutter(spareGroups);
    this.openOfAllWrites =
        OPEN.in(EngineContext.shared())
            .computeIfAbsent(lanes.ofWrite.config().endpoints(), any -> new AtomicInteger());
  }

  /** Takes the results that Spark has accepted, and ignores those that it has already. */
  void add(List<HeldOutput.Result> results, boolean areAll) {
    cutter.add(
        results.stream()
            .filter(task -> !attempts.contains(task.attempt()))
            .sorted(Comparator.comparingLong(HeldOutput.Result::attempt))
            .map(HeldOutput.Result::frames)
            .toList());
    results.forEach(task -> attempts.add(task.attempt()));
    hasAllRows = areAll;
  }

  @Override
  public Optional<Group> next(long rowLimit) {
    List<HeldFrame> frames = cutter.next(rowLimit, hasAllRows);
    return frames.isEmpty() ? Optional.empty() : Optional.of(new Frames(frames, ++groups));
  }

  @Override
  public boolean areAllCut() {
    return hasAllRows && cutter.areAllCut();
  }

  @Override
  public void rewind() {
    cutter.rewind();
  }

  /** A task stages rows only after the driver has refused them. */
  @Override
  public Optional<String> obstacle() {
    return Optional.ofNullable(obstacle).or(spill::refusal);
  }

  private boolean takeConnection() {
    if (open >= MOST_GROUPS + spareGroups) {
      obstacle = "it needs over %s groups".formatted(open);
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
              GroupCutter.rowsOf(own),
              FrameHash.NONE,
              GroupCutter.timesOf(own));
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
                TemporaryTables.stagingName(prefix, part.table()),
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
