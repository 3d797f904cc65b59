package org.questdbsf.spark.checks;

import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.RowEncoder;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.lane.TaskRows;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.task.TaskObserver;

/**
 * Shows the rows that a task has encoded to its {@link KeySample}, with the keys of their tables.
 * Times are read from the block, because times that differ in Spark may be equal once they are
 * stored. Not thread-safe.
 */
final class TaskKeys implements TaskObserver {
  private final LaneSettings settings;
  private final KeySample sample; // null if rows are meant to replace each other, or cannot
  private final IdentityHashMap<RowEncoder.Binding, KeySample.Target> targets =
      new IdentityHashMap<>();

  TaskKeys(LaneSettings settings, int partition) {
    SfOptions options = settings.options();
    boolean exempt =
        settings.plan().designated() == null
            || !settings.tasksCompareKeys()
            || options.isSet(SfOption.VERSION_COLUMN)
            || options.isSet(SfOption.UPDATE_KEYS)
            || options.on(SfOption.EXACTLY_ONCE);
    this.settings = settings;
    this.sample = exempt ? null : new KeySample(settings.plan(), partition);
  }

  @Override
  public void add(TaskRows rows, InternalRow row) {
    if (sample != null) {
      RowEncoder.Binding last = rows.lastBinding();
      long time = last.designated().timeAt(last.block().rows() - 1);
      if (sample.wants(time)) {
        sample.add(target(rows), row, time);
      }
    }
  }

  @Override
  public void addRun(TaskRows rows, RowRun run, int count) {
    KeySample.Target target = sample == null ? null : target(rows);
    if (target == null || target.keys() == null) {
      return;
    }
    ColumnBuffer times = rows.lastBinding().designated();
    int first = rows.lastBinding().block().rows() - count;
    sample.addRun(target, run, count, i -> times.timeAt(first + i));
  }

  /** Lets go of the blocks of a lane that the task returns. The sample goes on. */
  @Override
  public void leaveLane() {
    targets.clear();
  }

  private KeySample.Target target(TaskRows rows) {
    KeySample.Target target = targets.get(rows.lastBinding());
    if (target == null) {
      String table = settings.userTable(rows.lastBinding().block().table());
      target = sample.target(new Collisions.Table(table, List.copyOf(keys(rows))));
      targets.put(rows.lastBinding(), target);
    }
    return target;
  }

  /**
   * The keys that the lane has seen, or else the driver. An existing table need not have those of
   * {@code dedup_keys}, so the option counts only for a table that was not seen. The lane of a
   * staged write sees only the staging table.
   */
  private List<String> keys(TaskRows rows) {
    if (!settings.isStaged() && rows.keysOfLastTable().isPresent()) {
      return rows.keysOfLastTable().get();
    }
    RowPlan plan = settings.plan();
    List<String> given = settings.options().list(SfOption.DEDUP_KEYS);
    boolean found = plan.inOrder().stream().anyMatch(one -> one.choice() == RowPlan.Choice.FOUND);
    if (found || given.isEmpty() || !settings.keys().isEmpty()) {
      return settings.keys();
    }
    String time = plan.designated().name();
    return Stream.concat(Stream.of(time), given.stream().filter(key -> !key.equalsIgnoreCase(time)))
        .toList();
  }

  @Override
  public Collisions findings() {
    return sample == null ? Collisions.NONE : sample.result();
  }
}
