package org.questdbsf.staged.request;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.server.StagingSql.statement;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.slf4j.Logger;

/**
 * Tells a job that reads the rows which it replaces whether another write has rewritten their
 * partitions meanwhile. A read between that write's drop and its insert lacks the surviving rows,
 * and the job would then remove them for good. Checksums cannot show that, because the rows are
 * back unchanged, and neither can the table's write-ahead log.
 *
 * <p>So before its first read, the job creates a mark: an empty table whose name has the table's id
 * and the times that are read. A rewrite drops the marks for its partitions, and a job whose mark
 * is gone fails before any change. Only a {@link BeforeImage} puts rows into that table.
 *
 * @param name {@code questdb_sf_read_<table id>_<first second>_<last second>_<created>_<write id>}
 */
public record ReadMark(StagingSql db, String name) {
  private static final Logger LOG = EscapingLogger.of(ReadMark.class);

  public static final String PREFIX = "questdb_sf_read_";

  private static final Pattern NAME =
      Pattern.compile(".*" + PREFIX + "\\d+_(\\d{1,12})_(\\d{1,12})_(\\d{1,12})_[0-9a-f]+");

  /** A mark of this age belongs to a driver that has died. */
  private static final long MAX_AGE_SECONDS = TimeUnit.DAYS.toSeconds(7);

  /** Whether a table is a mark, which the catalog hides. */
  public static boolean isName(String table) {
    return NAME.matcher(table).matches();
  }

  /** Chooses a name, and removes the marks of dead drivers. Creates nothing yet. */
  static ReadMark of(
      StagingSql db, String prefix, TableDescription table, TimeRanges read, StagingTables write)
      throws SqlFailure, InterruptedException {
    long now = TimeUnit.MICROSECONDS.toSeconds(db.nowMicros());
    for (Matcher mark : list(db, prefix)) {
      if (now - Long.parseLong(mark.group(3)) > MAX_AGE_SECONDS) {
        dropIfAllowed(db, mark.group());
      }
    }
    return new ReadMark(
        db,
        "%s%s_%s_%s_%s_%s"
            .formatted(
                prefix,
                table.id(),
                read.start().getEpochSecond(),
                read.end().minusNanos(1).getEpochSecond(),
                now,
                write.id()));
  }

  /** Drops the mark of a write that has died, if it had one. */
  public static void dropOf(StagingSql db, StagingTables deadWrite)
      throws SqlFailure, InterruptedException {
    for (Matcher mark : list(db, PREFIX)) {
      if (mark.group().endsWith("_" + deadWrite.id())) {
        dropIfAllowed(db, mark.group());
      }
    }
  }

  private static void dropIfAllowed(StagingSql db, String name)
      throws SqlFailure, InterruptedException {
    try {
      db.drop(name);
    } catch (SqlFailure e) {
      if (!e.isDenied()) {
        throw e;
      }
    }
  }

  void create() throws SqlFailure, InterruptedException {
    create("row_hash LONG");
  }

  void create(String columns) throws SqlFailure, InterruptedException {
    db.create(name, statement("CREATE TABLE %s (", name) + columns + ")");
  }

  /** Drops the mark. Works on an interrupted thread too, and only logs a failure. */
  public void drop() {
    boolean interrupted = Thread.interrupted();
    try {
      db.withShortRetries().drop(name);
    } catch (SqlFailure | InterruptedException e) {
      interrupted |= e instanceof InterruptedException;
      WarningLog.warn(
          LOG,
          WarningCode.TEMPORARY_TABLE_LEFT,
          "The temporary table '{}' may be left on {} ({}). You can drop it.",
          name,
          db.host(),
          e.toString());
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  void requireNotRevoked() throws SqlFailure, InterruptedException {
    if (!exists()) {
      throw Obstacle.conflict(
          "this write reads the table, and another has rewritten those partitions meanwhile, so the"
              + " read may have missed rows");
    }
  }

  boolean exists() throws SqlFailure, InterruptedException {
    return !list(db, name).isEmpty();
  }

  /**
   * Makes the jobs fail that have read these partitions, except the one with the mark {@code own}.
   */
  public static void revoke(
      StagingSql db, TableDescription table, TimeRanges partitions, ReadMark own)
      throws SqlFailure, InterruptedException {
    for (Matcher mark : list(db, PREFIX + table.id() + "_")) {
      TimeRanges read =
          TimeRanges.of(
              Instant.ofEpochSecond(Long.parseLong(mark.group(1))),
              Instant.ofEpochSecond(Long.parseLong(mark.group(2)) + 1));
      if (read.overlaps(partitions) && (own == null || !own.name.equals(mark.group()))) {
        db.drop(mark.group());
      }
    }
  }

  private static List<Matcher> list(StagingSql db, String prefix)
      throws SqlFailure, InterruptedException {
    return db
        .rows(
            "SELECT table_name FROM tables() WHERE starts_with(table_name, %s)"
                .formatted(literal(prefix)))
        .stream()
        .map(row -> NAME.matcher((String) row.get(0)))
        .filter(Matcher::matches)
        .toList();
  }
}
