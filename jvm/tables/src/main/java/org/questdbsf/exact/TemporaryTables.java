package org.questdbsf.exact;

import static org.questdbsf.server.StagingSql.statement;

import java.time.Duration;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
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
  private static final Pattern NAME =
      Pattern.compile(MarkerTables.PREFIX + "(?:fenced|append)_(\\d{1,12})_\\p{XDigit}{16}_\\w+");

  /** The writes that have waited through an outage get this long to use their tables. */
  private static final long AFTER_START_MICROS = TimeUnit.MINUTES.toMicros(10);

  private TemporaryTables() {}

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
