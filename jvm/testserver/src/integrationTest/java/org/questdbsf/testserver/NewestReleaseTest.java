package org.questdbsf.testserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the imitation of 10.2 adds, and how a client learns the release. */
@Timeout(300)
class NewestReleaseTest extends WithSharedServer {
  @BeforeEach
  void likeTheNewest() {
    server.script().like(Release.V10_2);
  }

  private static void assertOk(RawClient client, long sequence, Map<String, Long> tables)
      throws IOException {
    RawClient.Frame ok = client.read();
    assertEquals(0, ok.status());
    assertEquals(sequence, ok.sequence());
    assertEquals(tables, ok.tables());
  }

  private String get(String path) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + server.port() + path);
    try (InputStream in = uri.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void framesOfOneReadShareACommitUntilTheColumnsChange() throws IOException {
    try (RawClient client = RawClient.open(server.port())) {
      client.messages(
          Messages.row("share_a", 1),
          Messages.row("share_b", 2),
          Messages.row("share_a", 3),
          Messages.row("share_a", "other", 4));
      assertOk(client, 2, Map.of("share_a", 1L, "share_b", 1L));
      assertOk(client, 3, Map.of("share_a", 3L));
    }
    server.awaitRows("share_a", 3);
  }

  @Test
  void aBadFrameLeavesTheFramesBeforeItCommittedOnce() throws IOException {
    server.sql("CREATE TABLE share_bad (v UUID, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    try (RawClient client = RawClient.open(server.port())) {
      client.messages(
          Messages.row("share_good", 1),
          Messages.row("share_good", 2),
          Messages.row("share_bad", 3),
          Messages.row("share_good", 4));
      assertOk(client, 1, Map.of("share_good", 1L));
      RawClient.Frame refusal = client.read();
      assertTrue(refusal.status() > 2);
      assertEquals(2, refusal.sequence());
    }
    server.awaitRows("share_good", 2);
    assertEquals(2L, server.query("SELECT count() FROM share_good").get(0)[0]);
  }

  @Test
  void aFailedCommitRefusesTheFirstFrameOfItsTable() throws IOException {
    try (RawClient client = RawClient.open(server.port())) {
      client.messages(Messages.row("share_stays", 1), Messages.row("share_goes", 1));
      client.read();
      server.sql("RENAME TABLE share_goes TO share_gone");
      client.messages(
          Messages.row("share_stays", 2),
          Messages.row("share_goes", 2),
          Messages.row("share_stays", 3));
      assertOk(client, 2, Map.of("share_stays", 2L));
      assertEquals(3, client.read().sequence());
    }
    server.awaitRows("share_stays", 3);
  }

  @Test
  void numbersRiseOnOneConnectionThroughDropsAndForcedCommits() throws IOException {
    server.script().maxUncommittedRows(2);
    try (RawClient client = RawClient.open(server.port())) {
      for (int i = 0; i < 5; i++) {
        client.message(Messages.rows("shifted", 0, i + 1));
        assertOk(client, i, Map.of("shifted", i + 1L));
        if (i % 2 == 1) {
          server.sql("DROP TABLE shifted");
        }
      }
    }
    try (RawClient client = RawClient.open(server.port())) {
      client.message(Messages.row("shifted", 1));
      assertOk(client, 0, Map.of("shifted", 2L));
    }
  }

  @Test
  void theServerShowsItsRowLimit() throws IOException {
    server.script().maxUncommittedRows(50);
    String sql =
        "SELECT value FROM (SHOW PARAMETERS) WHERE property_path = 'qwp.max.uncommitted.rows'";
    String shown = get("/exec?query=" + URLEncoder.encode(sql, StandardCharsets.UTF_8));
    assertTrue(shown.contains("[[\"50\"]]"), shown);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0, true, QuestDB, 10.0.0",
    "10.1, true, QuestDB, 10.1.0",
    "10.2, true, QuestDB, 10.2.0",
    "10.2, false, unknown, [DEVELOPMENT]"
  })
  void theServerSaysWhatItImitates(String like, boolean tell, String name, String version)
      throws IOException {
    server.script().apply("{\"like\": \"%s\", \"tell_release\": %s}".formatted(like, tell));
    String build = "\"Build Information: " + name + " " + version + ", JDK ";
    String alone = get("/exec?query=select+build()");
    assertTrue(alone.contains("[[" + build) && alone.contains("\"name\":\"build()\""), alone);
    String sql = "SELECT 'é$ build()', x, BUILD() b FROM long_sequence(1)";
    String within = get("/exec?query=" + URLEncoder.encode(sql, StandardCharsets.UTF_8));
    assertTrue(within.contains("[[\"é$ build()\",1," + build), within);
    String settings = get("/settings");
    assertTrue(settings.contains("\"OSS\",\"release.version\":\"" + version + "\","), settings);
  }
}
