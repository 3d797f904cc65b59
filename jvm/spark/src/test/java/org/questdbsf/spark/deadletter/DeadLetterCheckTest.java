package org.questdbsf.spark.deadletter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.write.plan.Planned;

class DeadLetterCheckTest {
  private static void check(SparkConf conf, String path, String... options) throws IOException {
    Configuration hadoop = new Configuration();
    hadoop.set("fs.viewfs.mounttable.check.link./shared", "file:///shared");
    DeadLetterDir dir = new DeadLetterDir(path, hadoop, null);
    DeadLetterCheck.checkDisk(dir, Planned.stream("q", options).options(), conf);
  }

  @Test
  void aDiskThatGoesAwayNeedsAPromise() throws IOException {
    String[] store = {"commit_on", "store", "sf_dir", "/sf", "sf_dir_is_persistent", "on"};
    for (SparkConf conf :
        List.of(
            new SparkConf(false).setMaster("yarn"),
            new SparkConf(false).setMaster("k8s://cluster"),
            new SparkConf(false).setMaster("spark://master:7077"),
            new SparkConf(false).setMaster("local").set("spark.databricks.cluster.profile", "one"),
            new SparkConf(false).set("spark.dynamicAllocation.enabled", "true"))) {
      for (String path : List.of("letters", "/sf-letters", "file:///letters", "/sf/../letters")) {
        SfException refused = assertThrows(SfException.class, () -> check(conf, path, store));
        assertEquals(ErrorCode.CONFIG_CONFLICT, refused.code());
        assertTrue(refused.getMessage().contains("dead_letter_dir file:/"), refused.getMessage());
        check(conf, path, "dead_letter_dir_is_persistent", "on");
        check(new SparkConf(false).setMaster("local[2]"), path);
      }
      check(conf, "/sf/letters", store);
      check(conf, "viewfs://check/shared/letters");
    }
  }

  @Test
  void slotsMayStayOnAStandaloneWorkerButNotOnAManagedOne() {
    SparkConf conf = new SparkConf(false).setMaster("spark://master:7077");
    assertTrue(DeadLetterCheck.whyDisksGo(conf).isEmpty());
    conf.set("spark.glue.GLUE_VERSION", "5.0");
    assertTrue(DeadLetterCheck.whyDisksGo(conf).orElseThrow().contains("AWS Glue"));
  }

  @Test
  void aPasswordInTheUriIsNotShown() {
    assertEquals("s3a://key:***@bucket/d", DeadLetterDir.shown("s3a://key:se/cret@bucket/d"));
    assertEquals("abfss://box@account/d", DeadLetterDir.shown("abfss://box@account/d"));
  }
}
