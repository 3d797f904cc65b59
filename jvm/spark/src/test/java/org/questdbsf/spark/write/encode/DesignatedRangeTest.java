package org.questdbsf.spark.write.encode;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TooOld;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.testserver.TestServer;

/** Tests the per-row timestamp check for tables with a TTL. */
class DesignatedRangeTest {
  private final TestServer server = TestServer.shared();

  private TableCheck check() {
    SenderConfig config =
        SenderConfig.of(Map.of(ConnectKey.ADDR, "127.0.0.1:" + server.port()), ConfigPreset.SINK);
    return new TableCheck(new SqlOverHttp(config.connectSettings()));
  }

  private static long day(int day) {
    return ChronoUnit.MICROS.between(
        Instant.EPOCH, Instant.parse("2020-01-01T00:00:00Z").plus(day, ChronoUnit.DAYS));
  }

  private static void refused(DesignatedRange range, long time) {
    Errors.of(ErrorCode.VALUE_INVALID, () -> range.check(time), "TTL");
    assertThrows(TooOld.class, () -> range.check(time));
  }

  @Test
  void theRangeMatchesTheServers() {
    server.sql("CREATE TABLE edges (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    DesignatedRange range =
        new DesignatedRange(QwpType.TIMESTAMP, new RetentionFloor(), LaneSettings.Times.ALL);
    long last = Instant.parse("+10000-01-01T00:00:00Z").getEpochSecond() * 1_000_000 - 1;
    for (long taken : new long[] {0, 1, last}) {
      range.check(taken);
      server.sql("INSERT INTO edges VALUES (cast(" + taken + "L as timestamp))");
    }
    for (long refused : new long[] {-1, Long.MIN_VALUE + 1, last + 1, Long.MAX_VALUE}) {
      Errors.of(ErrorCode.VALUE_INVALID, () -> range.check(refused), "designated timestamp");
      assertThrows(
          RuntimeException.class,
          () -> server.sql("INSERT INTO edges VALUES (cast(" + refused + "L as timestamp))"));
    }
    DesignatedRange nanos =
        new DesignatedRange(QwpType.TIMESTAMP_NANOS, new RetentionFloor(), LaneSettings.Times.ALL);
    // The partition of the next nanosecond has no end, with PARTITION BY YEAR.
    long lastNanos = Instant.parse("2262-01-01T00:00:00Z").getEpochSecond() * 1_000_000_000 - 1;
    nanos.check(lastNanos);
    for (long refused : new long[] {lastNanos + 1, Long.MAX_VALUE}) {
      Errors.of(ErrorCode.VALUE_INVALID, () -> nanos.check(refused), "2261-12-31T23:59:59.999999Z");
    }
    Errors.of(ErrorCode.VALUE_INVALID, () -> nanos.check(-1), "1970");
  }

  @Test
  void theFloorRisesWithTheRowsOfTheTaskItself() throws Exception {
    server.sql(
        "CREATE TABLE aging (v LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY TTL 2 DAYS WAL");
    TableCheck check = check();
    check.require(TableSpec.builder("aging").designated("ts", QwpType.TIMESTAMP).build());
    DesignatedRange range =
        new DesignatedRange(
            QwpType.TIMESTAMP, check.retentionFloor("aging"), LaneSettings.Times.ALL);
    range.check(day(1)); // no table lookup yet
    range.check(day(20));
    range.check(day(10));
    check.admit(new Endpoint("127.0.0.1", server.port()));
    refused(range, day(17)); // known from the very next row on
    range.check(day(18));
    range.check(day(30));
    range.check(day(29));
    refused(range, day(27));
    range.check(day(28));
    for (int i = 31; i < 60; i++) {
      range.check(day(i));
      refused(range, day(i - 2) - 1);
      range.check(day(i - 2));
    }
    assertTrue(check.retentionFloor("aging").isSet());
  }
}
