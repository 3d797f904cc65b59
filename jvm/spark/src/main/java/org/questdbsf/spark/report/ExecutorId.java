package org.questdbsf.spark.report;

import java.io.Serializable;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import org.apache.spark.SparkEnv;
import org.questdbsf.spark.internals.Sessions;

/**
 * Identifies an executor.
 *
 * @param host as Spark knows it
 * @param id Spark's executor id; "driver" in local mode, empty outside Spark
 */
public record ExecutorId(String host, String id) implements Serializable, Comparable<ExecutorId> {
  /** Returns the id of the current executor. */
  public static ExecutorId here() {
    SparkEnv env = SparkEnv.get();
    if (env == null) {
      return new ExecutorId(localHost(), "");
    }
    String id = env.executorId();
    return new ExecutorId(
        Sessions.host(env)
            .or(() ->
                Optional.ofNullable(
                    id.equals("driver") ? env.conf().get("spark.driver.host", null) : null))
            .orElseGet(ExecutorId::localHost),
        id);
  }

  private static String localHost() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "unknown";
    }
  }

  @Override
  public int compareTo(ExecutorId other) {
    return host.equals(other.host) ? id.compareTo(other.id) : host.compareTo(other.host);
  }
}
