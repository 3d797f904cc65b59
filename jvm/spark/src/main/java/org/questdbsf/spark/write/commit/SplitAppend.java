package org.questdbsf.spark.write.commit;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toCollection;

import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.write.lane.Destinations;
import org.questdbsf.spark.write.task.SfCommitMessage;
import org.slf4j.Logger;

/**
 * Fails a batch append whose tasks have written to a table themselves, if that table was replaced
 * meanwhile. Each frame is a commit of its own, so the new table has only the later ones.
 *
 * <p>A stream is exempt: its earlier rows are in the old table wherever a micro-batch ends.
 */
public final class SplitAppend {
  private static final Logger LOG = EscapingLogger.of(SplitAppend.class);

  private SplitAppend() {}

  /** Call it only when all tasks have committed. */
  public static void rejectIfSplit(WriteRun run, List<SfCommitMessage> messages) {
    if (run.settings().enclosing() != null) {
      return;
    }
    List<Destinations> tasks = messages.stream().map(SfCommitMessage::destinations).toList();
    try {
      boolean asks = run.gate() == null || !run.gate().isRouteless();
      rejectIfSplit(new SqlOverHttp(run.settings().config().connectSettings()), tasks, asks);
    } catch (SfException e) {
      throw SinkException.of(e);
    } catch (InterruptedException e) {
      throw new UncheckedIOException(SinkException.interrupted(e, "interrupted at the commit"));
    }
  }

  /** Takes whether the driver can ask for the tables' ids. Otherwise it compares the tasks'. */
  static void rejectIfSplit(SqlOverHttp sql, List<Destinations> tasks, boolean asks)
      throws InterruptedException {
    if (tasks.stream().mapToLong(Destinations::frames).sum() <= 1) {
      return;
    }
    Map<Endpoint, Map<String, Set<Long>>> idsByHost =
        tasks.stream()
            .flatMap(task -> task.first().stream())
            .collect(
                groupingBy(
                    Receipt::host,
                    groupingBy(
                        receipt -> Names.fold(receipt.table()),
                        mapping(Receipt::tableId, toCollection(HashSet::new)))));
    for (var host : idsByHost.entrySet()) {
      Map<String, Set<Long>> ids = host.getValue();
      if (asks) {
        addCurrentIds(sql, host.getKey(), ids);
      }
      for (var table : ids.entrySet()) {
        if (table.getValue().size() > 1) {
          throw new SfException(
              ErrorCode.TABLE_MISMATCH,
              "Another writer has replaced table '%s' during this append, so the table may have only some of the rows. The others went to the table that had its name before. If the table has deduplication keys, run the write again. Otherwise, check which rows it lacks, because a rerun duplicates the others."
                  .formatted(table.getKey()));
        }
      }
    }
  }

  /** All rows are acknowledged, so an outage at this moment does not fail the write. */
  private static void addCurrentIds(SqlOverHttp sql, Endpoint host, Map<String, Set<Long>> ids)
      throws InterruptedException {
    try {
      StatementCount.of(sql, host, ids.keySet())
          .forEach((table, now) -> ids.get(table).add(now.tableId()));
    } catch (SqlFailure e) {
      LOG.debug("Cannot ask {} for the ids of tables: {}", host, e.describe());
    }
  }
}
