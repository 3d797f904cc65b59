package org.questdbsf.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.ChildJvm;

/** Tests the command in a JVM of its own. */
@Timeout(300)
class CheckCommandTest {
  @Test
  void aMissingConnectStringIsReported() throws Exception {
    try (ChildJvm child = new ChildJvm(CheckCommand.class, null)) {
      String report = child.await("{");
      assertTrue(report.contains(SenderConfig.ENVIRONMENT_VARIABLE), report);
      assertEquals(2, child.process.waitFor());
    }
  }
}
