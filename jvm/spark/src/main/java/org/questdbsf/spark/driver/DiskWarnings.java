package org.questdbsf.spark.driver;

import java.util.ArrayList;
import java.util.List;
import org.apache.spark.SparkEnv;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.deadletter.DeadLetterCheck;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.deadletter.ManagedPlatform;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * Warns of slots and dead letters on the disks of a managed platform. The manual allows such
 * writes, so they are not rejected.
 */
final class DiskWarnings {
  private DiskWarnings() {}

  /** Warns once for a batch write or a stream, however many writes its foreachBatch makes. */
  static void warn(QueryRegistry registry, WriteRun run) {
    DeadLetterDir letters = run.settings().letters();
    boolean writesFiles = run.options().commitOn().onDisk() || letters != null;
    if (!writesFiles || SparkEnv.get() == null) {
      return;
    }
    String platform = ManagedPlatform.find(SparkEnv.get().conf(), System.getenv()).orElse(null);
    if (platform == null) {
      return;
    }
    for (String risk : risks(run.options(), letters)) {
      List<String> subject = List.of(run.shownAs(), risk);
      if (EngineContext.shared().warnOnce().isFirst(DiskWarnings.class, subject)) {
        registry.warn(
            run,
            new Warning(
                WarningCode.TEMPORARY_DISK,
                "Spark runs on %s, which may remove disks when a job ends or the cluster shrinks. %s"
                    .formatted(platform, risk)));
      }
    }
  }

  /** What a lost disk would cost, with the cure, for each directory that nobody has confirmed. */
  private static List<String> risks(SfOptions options, DeadLetterDir letters) {
    List<String> risks = new ArrayList<>();
    if (options.commitOn().onDisk() && !options.on(SfOption.SF_DIR_IS_PERSISTENT)) {
      risks.add(
          ("With commit_on=store, committed rows that still wait in sf_dir are then lost. %s; or,"
                  + " if %s outlives the executors and new executors reuse it, set"
                  + " sf_dir_is_persistent=on.")
              .formatted(Cures.useAck(options), options.get(SfOption.SF_DIR)));
    }
    if (letters != null && DeadLetterCheck.goesWithDisk(letters, options)) {
      risks.add(
          "The rows in dead_letter_dir %s are then lost. %s"
              .formatted(letters, DeadLetterCheck.DISK_CURE));
    }
    return risks;
  }
}
