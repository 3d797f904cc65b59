package org.questdbsf.spark.store;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;

/** Updates by key are refused while older rows may still arrive. */
@Timeout(Await.TEST_SECONDS)
class UpdateModeGuardTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;

  private Lane borrow(String query, String addr) throws InterruptedException {
    String[] update = {
      "commit_on",
      "ack",
      "sf_dir",
      dir.toString(),
      "drain_orphans",
      "off",
      "update_keys",
      "ts",
      "addr",
      addr
    };
    return executor.borrow(Planned.stream(query, update)).lane();
  }

  @Test
  void aSlotWithRowsForTheSameTargetStopsUpdates() throws Exception {
    Lane holding = executor.borrow(Planned.stream("store", Planned.store(dir))).publishRow().lane();
    Errors.of(ErrorCode.CONFIG_CONFLICT, () -> borrow("same", "127.0.0.1:1"), holding.slot());
    assertNotNull(borrow("elsewhere", "127.0.0.1:2"));
  }

  @Test
  void anUnreadableSlotStopsUpdatesOnlyIfItHasTheSameSenderId() throws Exception {
    for (String name : List.of("backup", "other-0", "family-eu-0", "family-0.unreplayable-1")) {
      Files.createDirectories(dir.resolve(name).resolve(".target")); // not a file
    }
    assertNotNull(borrow("first", "127.0.0.1:1"));
    Files.createDirectories(dir.resolve("family-7").resolve(".target"));
    Errors.of(ErrorCode.CONFIG_CONFLICT, () -> borrow("second", "127.0.0.1:1"), "family-7");
  }
}
