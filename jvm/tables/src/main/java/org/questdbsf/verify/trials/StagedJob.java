package org.questdbsf.verify.trials;

import java.util.List;
import java.util.function.LongSupplier;
import org.questdbsf.error.Warning;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.Sender;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.OpenWrite;
import org.questdbsf.staged.PlannedWrite;
import org.questdbsf.staged.PreparedWrite;
import org.questdbsf.staged.StagedWrite;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.Numbering;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** Does for a staged write what Spark's driver and tasks do. */
record StagedJob(Sandbox box, StagedWrite write, PreparedWrite prepared) implements AutoCloseable {
  private static final long FAILED_TASK = 1;
  private static final long TASK = 2;
  private static final List<String> COLUMNS = List.of("k", "v");

  /** A write whose tasks have ended. */
  record Filled(OpenWrite write, Committed sent) {
    void commit() throws InterruptedException {
      write.commit(sent);
    }
  }

  static StagedJob replacing(Sandbox box, String table, Replaced replaced)
      throws InterruptedException {
    return of(box, StagedRequest.replacing(table, replaced));
  }

  static StagedJob creating(Sandbox box, String table) throws InterruptedException {
    return of(box, StagedRequest.creating(table, IfNameTaken.FAIL));
  }

  private static StagedJob of(Sandbox box, StagedRequest request) throws InterruptedException {
    var write =
        new StagedWrite(
            box.config().connectSettings(), request, Sandbox.PATIENCE_MILLIS, box.context());
    return new StagedJob(box, write, write.prepare());
  }

  /** Runs a whole write, and returns its warnings. */
  static List<Warning> run(Sandbox box, String table, Replaced replaced, List<Tick> rows)
      throws InterruptedException {
    try (StagedJob job = replacing(box, table, replaced)) {
      job.stage(rows, true).commit();
      return job.write.notes();
    }
  }

  /** Removes the rows of some times. */
  static void delete(Sandbox box, String table, TimeRanges times) throws InterruptedException {
    replacing(box, table, new Replaced.Times(times)).prepared.delete();
  }

  /**
   * Fills the staging table.
   *
   * @param troubled whether a task fails after its first row, and a frame is sent twice
   */
  Filled stage(List<Tick> rows, boolean troubled) throws InterruptedException {
    return fill(prepared.plan(COLUMNS, false), rows, troubled);
  }

  /** Fills a staging table that this statement creates. */
  Filled stageAs(String createStatement, List<Tick> rows) throws InterruptedException {
    return fill(prepared.defineTable(createStatement).plan(COLUMNS, false), rows, false);
  }

  private Filled fill(PlannedWrite planned, List<Tick> rows, boolean troubled)
      throws InterruptedException {
    Numbering numbering = planned.numbering();
    OpenWrite open = planned.open();
    Sender sender = box.sender();
    if (troubled) {
      publish(
          sender, List.of(new Tick(rows.get(0).time(), "failed", -1L)), numbering.of(FAILED_TASK));
      publish(sender, rows, numbering.of(TASK));
    }
    publish(sender, rows, numbering.of(TASK));
    box.drain(sender);
    sender.close();
    return new Filled(open, new Committed(List.of(TASK), rows.size(), 0, 0, false));
  }

  private void publish(Sender sender, List<Tick> rows, LongSupplier numbers)
      throws InterruptedException {
    TableBlock block = sender.newBlock(write.stagingName());
    for (Tick row : rows) {
      row.putInto(block);
      block.column(Numbering.COLUMN, QwpType.LONG).putLong(numbers.getAsLong());
      block.endRow();
    }
    sender.publish(block);
  }

  @Override
  public void close() {
    write.close();
  }
}
