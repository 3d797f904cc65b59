package org.questdbsf.spark.write.plan;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/** Derives the number of executors, and of concurrent tasks on each, from Spark's configuration. */
public final class TaskSlots {
  private static final Pattern LOCAL = Pattern.compile("local\\[\\s*(\\d+|\\*)\\s*(?:,.*)?]");
  private static final Pattern LOCAL_CLUSTER =
      Pattern.compile("local-cluster\\[\\s*\\d+\\s*,\\s*(\\d+)\\s*,.*]");

  private TaskSlots() {}

  /** The maximum number of lanes per executor: {@code max_lanes}, or its task slots. */
  public static int lanes(SfOptions options) {
    return options.number(SfOption.MAX_LANES).map(Long::intValue).orElseGet(TaskSlots::count);
  }

  /** How many executors the application has, or may get while a write of these tasks runs. */
  public static int executors(int tasks) {
    SparkEnv env = SparkEnv.get();
    if (env == null) {
      return 1;
    }
    // The list includes the driver.
    int running = SparkContext.getOrCreate().statusTracker().getExecutorInfos().length - 1;
    return executors(env.conf(), running, (tasks + count() - 1) / count());
  }

  /** Whether tasks run in the driver's process. */
  public static boolean isLocal() {
    return SparkEnv.get() == null || isLocal(SparkEnv.get().conf());
  }

  /**
   * When the driver began, in microseconds since the epoch; the same on all its executors. In local
   * mode, lanes may outlive an application, so this is when the process began.
   */
  public static long driverBegan() {
    long process = ManagementFactory.getRuntimeMXBean().getStartTime();
    return TimeUnit.MILLISECONDS.toMicros(
        isLocal() ? process : SparkEnv.get().conf().getLong("spark.app.startTime", 0));
  }

  private static boolean isLocal(SparkConf conf) {
    return conf.get("spark.master", "").matches("local(\\[.*)?");
  }

  /** Dynamic allocation asks for as many executors as the tasks can use. */
  static int executors(SparkConf conf, int running, int usable) {
    if (isLocal(conf)) {
      return 1;
    }
    int byCores =
        conf.getInt("spark.cores.max", 0) / conf.getInt("spark.executor.cores", Integer.MAX_VALUE);
    int expected =
        conf.getBoolean("spark.dynamicAllocation.enabled", false)
            ? Math.min(usable, conf.getInt("spark.dynamicAllocation.maxExecutors", usable))
            : conf.getInt("spark.executor.instances", byCores);
    return Math.max(1, Math.max(running, expected));
  }

  private static int count() {
    int processors = Runtime.getRuntime().availableProcessors();
    if (SparkEnv.get() == null) {
      return processors;
    }
    SparkConf conf = SparkEnv.get().conf();
    return Math.max(1, cores(conf, processors) / Math.max(1, conf.getInt("spark.task.cpus", 1)));
  }

  /** The cores of one executor; {@code processors} if it takes all cores of its machine. */
  private static int cores(SparkConf conf, int processors) {
    String master = conf.get("spark.master", "");
    if (master.equals("local")) {
      return 1;
    }
    Matcher local = LOCAL.matcher(master);
    if (local.matches()) {
      return local.group(1).equals("*") ? processors : Integer.parseInt(local.group(1));
    }
    Matcher cluster = LOCAL_CLUSTER.matcher(master);
    if (cluster.matches()) {
      return Integer.parseInt(cluster.group(1));
    }
    boolean oneByDefault = master.startsWith("yarn") || master.startsWith("k8s");
    return conf.getInt("spark.executor.cores", oneByDefault ? 1 : processors);
  }
}
