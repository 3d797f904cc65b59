package org.questdbsf.spark.write.pool;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.plan.LaneSettings;

/** Lane pools of one test, on a manual clock. Register it as an extension, which closes them. */
public final class TestExecutor implements AfterEachCallback {
  public final ManualClock clock = new ManualClock();
  private final EngineContext engine;
  public final LanePools pools;

  public TestExecutor() {
    this(DiskIo.PRODUCTION);
  }

  public TestExecutor(DiskIo disk) {
    engine = new EngineContext(clock, disk);
    pools = new LanePools(engine, SlotLogs::new);
  }

  /** A lane and the task that holds it. */
  public record Loan(TaskLanes task, Lane lane) {
    /** Puts one row for table t into the lane, as a frame. */
    public Loan publishRow() throws InterruptedException {
      return publishRow("t");
    }

    public Loan publishRow(String table) throws InterruptedException {
      TableBlock block = lane.sender().newBlock(table);
      block.column("id", QwpType.LONG).putLong(1);
      block.designated(QwpType.TIMESTAMP).putLong(1);
      block.endRow();
      lane.sender().publish(block);
      return this;
    }

    public void giveBack() {
      task.release(true);
    }

    /** Drops a lane in memory with its frames. */
    public void abort() {
      task.release(false);
    }
  }

  public Loan borrow(LaneSettings settings) throws InterruptedException {
    TaskLanes task = new TaskLanes(pools, settings);
    return new Loan(task, task.borrow());
  }

  /** Lets time pass, and does the periodic clean-up. */
  public void pass(Duration time) {
    clock.pass(time.toNanos());
    pools.tick();
  }

  /** Waits while time passes, as back-off and time-outs need it to. */
  public void awaitInTime(String what, BooleanSupplier condition) throws InterruptedException {
    Await.until(
        what,
        () -> {
          pass(Duration.ofMillis(100));
          return condition.getAsBoolean();
        });
  }

  /** The snapshot that a task of this run would take to the driver. */
  public Snapshot snapshot(LaneSettings settings) {
    return pools.report(settings).orElseThrow().snapshot();
  }

  public long value(LaneSettings settings, SfMetric metric) {
    return snapshot(settings).metrics().get(metric);
  }

  public EngineContext engine() {
    return engine;
  }

  @Override
  public void afterEach(ExtensionContext test) throws Exception {
    pools.close();
    engine.close();
  }
}
