package org.questdbsf.spark.write;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.watch.JobWatch;
import org.questdbsf.spark.write.task.SfCommitMessage;

/** Sees the batches of a write, and may warn of them. It neither changes nor fails a write. */
public interface WriteObserver {

  /** All tasks of a batch have committed, and the driver is about to. */
  void tasksCommitted(WriteRun run, List<SfCommitMessage> tasks);

  /** The batch is stored. Closes the watch. */
  void committed(WriteRun run, JobWatch job, List<SfCommitMessage> tasks);

  /** The batch has failed. Closes the watch when its tasks and the pending use of it have ended. */
  void aborted(WriteRun run, JobWatch job, CompletableFuture<?> pending);
}
