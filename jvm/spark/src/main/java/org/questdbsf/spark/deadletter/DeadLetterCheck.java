package org.questdbsf.spark.deadletter;

import java.io.File;
import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * Checks {@code dead_letter_dir} on the driver at the start of a write. The first bad row may come
 * weeks later, and its letter is its only copy.
 *
 * <p>The check creates and removes a hidden file; on a cluster, an executor does that for a local
 * directory. The path's scheme decides whether a directory is local, and the links of {@code
 * viewfs://} are not followed. A local directory inside a persistent {@code sf_dir} counts as
 * persistent.
 */
public final class DeadLetterCheck {
  /**
   * The good directories of each running stream, whose foreachBatch starts a write for each
   * micro-batch.
   */
  private static final PerContext<Map<Object, Set<String>>> PROBED =
      PerContext.of(() -> Collections.synchronizedMap(new WeakHashMap<>()));

  private DeadLetterCheck() {}

  /**
   * Resolves and checks the directory. Returns null without the option, or outside Spark.
   *
   * @param probes whether to write and remove a file; a preview does not
   * @throws SfException CONFIG_INVALID_VALUE, CONFIG_CONFLICT, DISK_FAILED
   */
  public static DeadLetterDir run(SfOptions options, String queryId, boolean probes) {
    if (!options.isSet(SfOption.DEAD_LETTER_DIR) || SparkEnv.get() == null) {
      return null;
    }
    SparkSession session = SparkSession.active();
    DeadLetterDir dir = resolve(session, options.get(SfOption.DEAD_LETTER_DIR), queryId);
    checkDisk(dir, options, SparkEnv.get().conf());
    Map<Object, Set<String>> probed = PROBED.in(EngineContext.shared());
    Set<String> ofRun =
        Streams.find(session, dir.origin().query())
            .map(stream -> probed.computeIfAbsent(stream, any -> ConcurrentHashMap.newKeySet()))
            .orElseGet(HashSet::new);
    if (!probes || ofRun.contains(dir.uri())) {
      return dir;
    }
    String failure = probe(session, dir);
    if (!failure.isEmpty()) {
      throw new SfException(
          ErrorCode.DISK_FAILED,
          "dead_letter_dir %s cannot be written %s. Correct the option, or let Spark's user create, rename and delete files there."
              .formatted(dir, DeadLetterDir.shown(failure)));
    }
    ofRun.add(dir.uri());
    return dir;
  }

  private static DeadLetterDir resolve(SparkSession session, String given, String queryId) {
    Origin origin = Origin.of(session, queryId);
    try {
      return new DeadLetterDir(given, Sessions.hadoop(session), origin);
    } catch (IOException | RuntimeException | LinkageError e) {
      throw OptionRules.invalid(
          DeadLetterDir.shown(
              "dead_letter_dir=%s cannot be opened: %s. Correct the URI, or give Spark the jars and Hadoop settings of its file system."
                  .formatted(given, e)));
    }
  }

  /** Refuses a directory on disks that Spark may remove. */
  static void checkDisk(DeadLetterDir dir, SfOptions options, SparkConf conf) {
    if (!dir.isLocal() || isVouchedFor(dir, options)) {
      return;
    }
    // A standalone worker sends the slots on its disk, but nothing collects dead letters there.
    boolean isStandalone = conf.get("spark.master", "").startsWith("spark://");
    String why = whyDisksGo(conf).orElse(isStandalone ? "a standalone cluster" : null);
    if (why != null) {
      throw OptionRules.conflict(
          ("dead_letter_dir %s with %s is not allowed: the directory is on each executor's local"
                  + " disk, which may be removed along with the only copy of the dead-letter"
                  + " records. Use a shared file system, such as hdfs:// or s3a://; or, if the"
                  + " directory outlives the executors, set dead_letter_dir_is_persistent=on.")
              .formatted(dir, why));
    }
  }

  /** Names what may remove executors along with their disks; empty if nothing does. */
  public static Optional<String> whyDisksGo(SparkConf conf) {
    if (conf.getBoolean("spark.dynamicAllocation.enabled", false)) {
      return Optional.of("dynamic allocation (spark.dynamicAllocation.enabled)");
    }
    String master = conf.get("spark.master", "");
    return Optional.ofNullable(
            master.startsWith("k8s") ? "Kubernetes" : master.startsWith("yarn") ? "YARN" : null)
        .or(() -> ManagedPlatform.find(conf, System.getenv()));
  }

  private static boolean isVouchedFor(DeadLetterDir dir, SfOptions options) {
    return options.on(SfOption.DEAD_LETTER_DIR_IS_PERSISTENT)
        || (options.on(SfOption.SF_DIR_IS_PERSISTENT)
            && new File(dir.path().toUri().getPath())
                .toPath()
                .startsWith(options.get(SfOption.SF_DIR)));
  }

  /** Only an executor can try its own disk: the driver may have other mounts and another user. */
  private static String probe(SparkSession session, DeadLetterDir dir) {
    if (!dir.isLocal() || session.sparkContext().isLocal()) {
      return new Probe(dir, "by the driver").call(null);
    }
    return Sessions.askExecutor(session.sparkContext(), new Probe(dir, "by an executor"));
  }

  /** Takes the steps of a letter with a hidden file. Returns who failed and why, or no text. */
  private record Probe(DeadLetterDir dir, String who) implements Function<Object, String> {

    @Override
    public String call(Object ignored) {
      try {
        FileSystem files = dir.files();
        String name = ".probe-" + UUID.randomUUID();
        Path probe = DeadLetterFile.save(files, dir.path(), name, new byte[] {'\n'});
        files.delete(probe, false);
        return "";
      } catch (IOException | RuntimeException | LinkageError e) {
        return who + ": " + e;
      }
    }
  }
}
