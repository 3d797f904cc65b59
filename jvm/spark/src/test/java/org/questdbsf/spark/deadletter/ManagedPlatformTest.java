package org.questdbsf.spark.deadletter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.apache.spark.SparkConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ManagedPlatformTest {
  private static String platform(SparkConf conf, Map<String, String> environment) {
    return ManagedPlatform.find(conf, environment)
        .map(found -> found.substring(0, found.indexOf(" (")))
        .orElse(null);
  }

  @ParameterizedTest
  @CsvSource({
    "spark.databricks.clusterUsageTags.clusterId, 1, Databricks",
    "spark.databricks.cluster.profile, singleNode, Databricks",
    "spark.glue.GLUE_VERSION, 5.0, AWS Glue",
    "spark.emr-serverless.executor.disk, 20g, EMR Serverless",
    "spark.emr.releaseLabel, emr-7.5.0, Amazon EMR",
    "spark.dataproc.executor.disk.size, 250g, Dataproc",
    "spark.synapse.pool.name, small, Synapse or Fabric",
    "trident.workspace.id, 1, Synapse or Fabric",
    "spark.master, custom:other, the cluster manager \"custom:other\"",
    "spark.master, mesos://zk://me:secret@host, the cluster manager \"mesos\"",
    "spark.master, local,",
    "spark.master, 'local-cluster[2,1,1024]',",
    "spark.master, spark://host:7077,",
    "spark.databricks.delta.clusteredTable.enableClusteringTablePreview, true,",
    "spark.sql.catalog.glue.warehouse, s3://lake,"
  })
  void settings(String key, String value, String expected) {
    SparkConf conf = new SparkConf(false).setMaster("local[*, 4]").set(key, value);
    assertEquals(expected, platform(conf, Map.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "DATABRICKS_RUNTIME_VERSION, 16.4, Databricks",
    "GLUE_VERSION, 5.0, AWS Glue",
    "PLATFORM_TYPE, EMR_SERVERLESS, EMR Serverless",
    "EMR_STEP_ID, s-1, Amazon EMR",
    "DATAPROC_WORKLOAD_TYPE, batch, Dataproc",
    "AZURE_SERVICE, Microsoft.ProjectArcadia, Synapse or Fabric",
    "AZURE_SERVICE, other,",
    "DATABRICKS_RUNTIME_VERSION, '',",
    "DATABRICKS_HOST, workspace,"
  })
  void variables(String name, String value, String expected) {
    SparkConf conf = new SparkConf(false).setMaster("spark://host:7077");
    assertEquals(expected, platform(conf, Map.of(name, value)));
  }
}
