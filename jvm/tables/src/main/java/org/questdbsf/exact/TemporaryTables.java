package org.questdbsf.exact;

import static org.questdbsf.server.StagingSql.statement;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.FrameHash;
import org.questdbsf.runtime.Clock;
import org.questdbsf.server.StagingSql;
import org.slf4j.Logger;

/**
 * Names the fences and the staging tables of appends, and drops those that nobody needs any more. A
 * name has a driver's time and a WAL has the server's, so each is compared with its own clock.
 */
public final class TemporaryTables {
  /** How long the evidence of an unfinished attempt is kept. */
  public static final Duration RETENTION = Duration.ofDays(1);

  private static final Logger LOG = EscapingLogger.of(TemporaryTables.class);
  private static final long DROP_MILLIS = 5_000;
  private static final Pattern NAME =
      Pattern.compile(MarkerTables.PREFIX + "(?:fenced|append)_(\\d{1,12})_\\p{XDigit}{16}_\\w+");

  /** The writes that have waited through an outage get this long to use their tables. */
  private static final long AFTER_START_MICROS = TimeUnit.MINUTES.toMicros(10);

  private TemporaryTables() {}

  /** The start of the names of one write's staging tables. */
  public static String newStagingPrefix(Clock clock) {
    return newName("append", clock);
  }

  /** The staging table of one table of a write. */
  public static String stagingName(String prefix, String table) {
    return "%s_%016x".formatted(prefix, FrameHash.of(Names.fold(table)));
  }

  /**
   * Drops the staging tables of a write. What it cannot drop now, a later write drops after a day.
   */
  public static void dropStaging(SqlOverHttp sql, List<Endpoint> hosts, String prefix) {
    boolean wasInterrupted = Thread.interrupted();
    for (Endpoint host : hosts) {
      try {
        StagingSql db = new StagingSql(sql.within(DROP_MILLIS), host, DROP_MILLIS);
        for (String table : db.tablesStartingWith(prefix)) {
          db.rows(statement("DROP TABLE IF EXISTS %s", table));
        }
      } catch (SqlFailure e) {
        LOG.info("Cannot drop the staging tables {}* on {}: {}", prefix, host, e.describe());
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The start of a new name, with the second of its creation. */
  static String newName(String kind, Clock clock) {
    return "%s%s_%s_%016x"
        .formatted(
            MarkerTables.PREFIX,
            kind,
            clock.epochMillis() / 1000,
            UUID.randomUUID().getLeastSignificantBits());
  }

  /**
   * Drops those of the tables that are outdated. Call it only after a commit, because the write
   * itself may have needed one. A failure is left to a later write.
   */
  static void drop(StagingSql db, Collection<String> tables) throws InterruptedException {
    for (String table : tables) {
      Matcher name = NAME.matcher(table);
      try {
        if (name.matches()
            && isOld(Long.parseLong(name.group(1)), db.clock())
            && isIdle(db, table)) {
          db.rows(statement("DROP TABLE IF EXISTS %s", table));
          LOG.info("Dropped table '{}', which an earlier write had left.", table);
        }
      } catch (SqlFailure e) {
        LOG.debug("Cannot drop table '{}' yet: {}", table, e.describe());
      }
    }
  }

  private static boolean isOld(long second, Clock clock) {
    return clock.epochMillis() / 1000 - second > RETENTION.toSeconds();
  }

  /** The rename that makes a fence is a transaction too. */
  private static boolean isIdle(StagingSql db, String table)
      throws SqlFailure, InterruptedException {
    long last = db.sumOfFirstColumn(WalMetadata.lastCommitMicros(table));
    long now = db.nowMicros();
    return last == 0
        || now - last > TimeUnit.SECONDS.toMicros(RETENTION.toSeconds())
            && now - db.startMicros() > AFTER_START_MICROS;
  }
}
