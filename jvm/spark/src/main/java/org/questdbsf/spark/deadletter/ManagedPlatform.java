package org.questdbsf.spark.deadletter;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;

/**
 * Recognizes platforms that remove machines along with their disks, from Spark's settings and the
 * driver's environment alone. A local or standalone master proves nothing: Databricks uses both.
 */
public final class ManagedPlatform {

  /**
   * A platform and its marks.
   *
   * @param prefixes how the names of the platform's settings begin
   * @param variables each is {@code NAME}, or {@code NAME=VALUE} if others may use that name too
   */
  private record Vendor(String name, List<String> prefixes, List<String> variables) {

    Optional<String> mark(String settings, Map<String, String> environment) {
      return Stream.concat(
              variables.stream().filter(variable -> isSet(variable, environment)),
              prefixes.stream()
                  .filter(prefix -> settings.contains("\n" + prefix))
                  .map(p -> p + "*"))
          .findFirst();
    }
  }

  /** A platform that also has the marks of another comes before that one. */
  private static final List<Vendor> VENDORS =
      List.of(
          // Delta Lake uses other settings below spark.databricks on any Spark.
          new Vendor(
              "Databricks",
              List.of("spark.databricks.cluster"),
              List.of("DATABRICKS_RUNTIME_VERSION")),
          new Vendor(
              "AWS Glue", List.of("spark.glue."), List.of("GLUE_VERSION", "GLUE_PYTHON_VERSION")),
          new Vendor(
              "EMR Serverless",
              List.of("spark.emr-serverless."),
              List.of("SERVERLESS_EMR_JOB_ID", "PLATFORM_TYPE=EMR_SERVERLESS")),
          new Vendor(
              "Amazon EMR",
              List.of("spark.emr.", "spark.sql.emr."),
              List.of("EMR_CLUSTER_ID", "EMR_STEP_ID", "EMR_RELEASE_LABEL")),
          new Vendor(
              "Dataproc",
              List.of("spark.dataproc."),
              List.of("DATAPROC_IMAGE_VERSION", "DATAPROC_VERSION", "DATAPROC_WORKLOAD_TYPE")),
          new Vendor(
              "Synapse or Fabric",
              List.of("spark.synapse.", "spark.fabric.", "spark.trident.", "trident."),
              List.of("AZURE_SERVICE=Microsoft.ProjectArcadia")));

  private static final Pattern LOCAL_OR_STANDALONE =
      Pattern.compile("local|local(-cluster)?\\[.*|spark://.*");

  private ManagedPlatform() {}

  /** Names the platform and its mark; empty for a local or standalone master without a mark. */
  public static Optional<String> find(SparkConf conf, Map<String, String> environment) {
    // A setting on each line. SparkConf's other listings have Scala's types.
    String settings = "\n" + conf.toDebugString();
    for (Vendor vendor : VENDORS) {
      Optional<String> mark = vendor.mark(settings, environment);
      if (mark.isPresent()) {
        return Optional.of("%s (%s is set)".formatted(vendor.name(), mark.get()));
      }
    }
    String master = conf.get("spark.master", "local");
    if (LOCAL_OR_STANDALONE.matcher(master).matches()) {
      return Optional.empty();
    }
    // The master's address may contain a password.
    return Optional.of(
        "the cluster manager \"%s\" (spark.master)".formatted(master.replaceFirst("://.*", "")));
  }

  private static boolean isSet(String variable, Map<String, String> environment) {
    String[] parts = variable.split("=", 2);
    String value = environment.getOrDefault(parts[0], "");
    return parts.length == 1 ? !value.isEmpty() : value.equals(parts[1]);
  }
}
