package org.questdbsf.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.ChildJvm;

/** Tests the command in a JVM of its own. */
class CheckCommandTest {
  @Test
  void aMissingConnectStringIsReported() throws Exception {
    assumeTrue(System.getenv(SenderConfig.ENVIRONMENT_VARIABLE) == null);
    try (ChildJvm child = new ChildJvm(CheckCommand.class, null)) {
      String report = child.await("{");
      assertTrue(report.contains("QDB_CLIENT_CONF is not set"), report);
      assertEquals(2, child.process.waitFor());
    }
  }
}
