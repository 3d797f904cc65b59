package org.questdbsf.spark.write.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.RunId;

/** Settings reach the executors as parsed values, with secret references unresolved. */
class LaneSettingsTest {
  private static LaneSettings onDriver(String keys) {
    SfOptions options = SfOptions.of(Map.of("connect_string", "ws::addr=h;table=t;" + keys));
    RowPlan plan = SchemaCheck.plan(options, new StructType().add("a", DataTypes.LongType), null);
    return Planned.settings(options, plan, false, new RunId("query", 1), "family");
  }

  private static LaneSettings onExecutor(String keys) {
    return SerializationUtils.roundtrip(onDriver(keys));
  }

  @Test
  void executorsReuseParsedValues() {
    LaneSettings settings = onExecutor("ack_timeout_millis=7;");
    assertEquals(7, settings.senderConfig(2).ackTimeoutMillis());
    assertSame(settings.config().endpoints(), settings.senderConfig(2).endpoints());
    assertSame(settings.options().list(SfOption.ADDR), settings.options().list(SfOption.ADDR));
  }

  @Test
  void segmentsAreSizedForTheExecutorsLanes() {
    LaneSettings settings = onExecutor("");
    assertEquals(4L << 20, settings.config().segmentBytes());
    assertEquals(1L << 20, settings.senderConfig(32).segmentBytes());
    assertEquals(
        SenderSettings.of(settings.options(), false, "family", 32), settings.senderConfig(32));
  }

  @Test
  void onlyTheAdopterUsesSlotsWithCommitOnAck() {
    LaneSettings settings = onExecutor("commit_on=ack;sf_dir=/d;target_id=db;drain_orphans=all;");
    assertFalse(settings.senderConfig(2).sfDir().isPresent());
    SenderConfig adopter = SenderSettings.ofAdopter(settings, 2);
    assertEquals(Path.of("/d"), adopter.sfDir().orElseThrow());
    assertEquals("db", adopter.targetId().orElseThrow());
    assertEquals("family", adopter.senderId());
    assertEquals(SenderConfig.DrainOrphans.ALL, adopter.drainOrphans());
    assertEquals(0, adopter.reconnectMaxDurationMillis());
  }

  @Test
  void adoptedSlotsAreKeptUntilTheyAreDurable() {
    LaneSettings settings = onExecutor("request_durable_ack=on;sf_dir=/d;");
    assertTrue(SenderSettings.ofAdopter(settings, 2).requestDurableAck());
  }

  @Test
  void secretReferencesTravelUnresolved(@TempDir Path dir) throws Exception {
    Path file = Files.writeString(dir.resolve("token"), "hunter2");
    LaneSettings driver = onDriver("token=${file:" + file + "};");
    assertEquals("Bearer hunter2", driver.config().credentials().authorization());
    byte[] bytes = SerializationUtils.serialize(driver);
    assertFalse(new String(bytes, StandardCharsets.ISO_8859_1).contains("hunter2"));
    LaneSettings executor = SerializationUtils.deserialize(bytes);
    SenderConfig lane = executor.senderConfig(2);
    Files.writeString(file, "rotated");
    assertEquals("Bearer rotated", lane.credentials().authorization());
  }

  @Test
  void literalSecretsAreMaskedButKeepPoolsApart() {
    LaneSettings settings = onExecutor("token=hunter2;");
    String shown =
        List.of(settings, settings.config(), settings.options().connectKeys()).toString();
    assertFalse(shown.contains("hunter2"), shown);
    assertEquals(onDriver("token=hunter2;").identity(), settings.identity());
    LaneSettings other = onExecutor("token=other;");
    assertNotEquals(other.identity(), settings.identity());
    assertNotEquals(other.config().asMap().toString(), settings.config().asMap().toString());
  }
}
