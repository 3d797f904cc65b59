package org.questdbsf.spark.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;

/** What a query that has no task finds in its {@code sf_dir}. */
@Timeout(Await.TEST_SECONDS)
class SlotWatchTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @RegisterExtension final TestExecutor earlier = new TestExecutor();
  @TempDir Path root;
  private Path dir;
  private String slot;

  @BeforeEach
  void threeRowsAreLeft() throws Exception {
    dir = root.resolve("it's here");
    slot = dir.resolve("old-0").toString();
    earlier.borrow(query("old", "off")).publishRow().publishRow().publishRow();
  }

  private LaneSettings query(String senderId, String drains, String... more) {
    String[] options =
        Planned.store(dir, "drain_orphans", drains, "username", "me", "password", "secret");
    LaneSettings planned =
        Planned.stream(
            senderId, Stream.of(options, more).flatMap(Stream::of).toArray(String[]::new));
    return Planned.settings(
        planned.options(), planned.plan(), true, new RunId(senderId + drains, 1), senderId);
  }

  private List<SlotStatus> survey(LaneSettings query) throws Exception {
    List<SlotStatus> listed = executor.pools.look(query).snapshot().slots(SlotStatus.State.LISTED);
    assertTrue(listed.stream().anyMatch(status -> status.slot().equals(slot)));
    Await.until("the survey", () -> executor.snapshot(query).surveyed());
    Snapshot now = executor.snapshot(query);
    return Stream.of(SlotStatus.State.WAITING, SlotStatus.State.STRANDED)
        .flatMap(state -> now.slots(state).stream())
        .toList();
  }

  @Test
  void aSlotThatAnotherProcessHoldsIsItsOwnBusiness() throws Exception {
    assertEquals(List.of(), survey(query("new", "own")));
  }

  @Test
  void itsOwnSlotWaitsAndIsNotStrandedForAnotherQuery() throws Exception {
    earlier.pools.closeLanes();
    assertEquals(List.of(SlotStatus.found(slot, 3, null)), survey(query("old", "own")));
    assertEquals(List.of(), survey(query("new", "own")));
  }

  @Test
  void anyOtherIsStrandedWithACommandForItsOwnServer() throws Exception {
    earlier.pools.closeLanes();
    String command =
        "QDB_CLIENT_CONF='ws::addr=127.0.0.1:1;username=me;password=PASSWORD;' questdb-sf slots drain '%s/it'\\''s here/old-0'"
            .formatted(root);
    Map<String, LaneSettings> byReason =
        Map.of(
            "another sender_id", query("new", "own"),
            "drain_orphans is off", query("old", "off"));
    for (var one : byReason.entrySet()) {
      SlotStatus found = survey(one.getValue()).get(0);
      assertEquals(
          List.of(slot, 3L, command),
          List.of(found.slot(), found.rows(), found.stranding().command()));
      assertEquals(one.getValue().senderId().equals("old"), found.stranding().own());
      assertTrue(found.stranding().reason().contains(one.getKey()), found.stranding().reason());
    }
  }

  @Test
  void theCommandKeepsTlsAndTheProxyWithoutTheirSecrets() throws Exception {
    earlier.pools.closeLanes();
    LaneSettings query =
        query("new", "own", "tls", "on", "tls_roots", "/a;b.pem", "proxy", "http://127.0.0.1:3");
    String command = survey(query).get(0).stranding().command();
    String expected =
        "QDB_CLIENT_CONF='wss::addr=127.0.0.1:1;tls_roots=/a;;b.pem;proxy=PROXY;username=me;password=PASSWORD;'"
            + " ";
    assertTrue(command.startsWith(expected), command);
  }

  @Test
  void theConnectStringOfAnotherServerIsNotGuessed() throws Exception {
    earlier.pools.closeLanes();
    SlotStatus.Stranding found =
        survey(query("old", "all", "addr", "127.0.0.1:2")).get(0).stranding();
    assertTrue(found.own() && found.reason().contains("another target"), found.reason());
    assertTrue(
        found.command().startsWith("QDB_CLIENT_CONF=CONNECT_STRING questdb-sf slots drain '"),
        found.command());
  }
}
