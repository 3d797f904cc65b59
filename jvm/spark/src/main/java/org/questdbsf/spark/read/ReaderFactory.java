package org.questdbsf.spark.read;

import java.io.Serializable;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.PlainErrors;
import org.questdbsf.net.Endpoint;
import org.questdbsf.read.CursorSettings;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.ScanRuns;
import org.questdbsf.read.SourceTables;
import org.questdbsf.read.SourceWait;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.spark.query.QuestDbRead;

/**
 * Opens the reader of a {@link ReadPartition} on an executor.
 *
 * @param columns the columns that Spark gets
 * @param waitsForWal whether a task must see all acknowledged rows. Spark plans a DataFrame once,
 *     but may run it again after more rows were acknowledged
 * @param execution the id of the SQL execution in which the driver has waited; null outside of one
 * @param runs the key of the scan's {@link ScanRuns}
 */
record ReaderFactory(
    IgnoredWarnings ignored,
    ReadSource source,
    Server server,
    CursorSettings settings,
    Projection columns,
    boolean waitsForWal,
    String execution,
    UUID runs,
    boolean jarIsLate)
    implements PartitionReaderFactory, QuestDbRead {
  static final String EXECUTION_ID = "spark.sql.execution.id";

  /**
   * The host that the driver has chosen, and what has worked for it. Secrets resolve in the task.
   */
  record Server(SenderConfig config, Endpoint host, Map<Endpoint, Set<String>> worked)
      implements Serializable {}

  @Override
  public boolean supportColumnarReads(InputPartition partition) {
    return true;
  }

  @Override
  public PartitionReader<ColumnarBatch> createColumnarReader(InputPartition partition) {
    if (jarIsLate) {
      PlainErrors.enable();
    }
    TaskContext task = TaskContext.get();
    OwnReads.refuseRecomputation(task, source);
    ReadServers servers = ReadTable.serversOf(server.config).only(server.host);
    servers.sql().server().learn(server.worked);
    boolean fresh = execution != null && execution.equals(task.getLocalProperty(EXECUTION_ID));
    boolean waits = waitsForWal && !fresh;
    boolean oneOfMany = settings.identity() != null; // its cursor asks about the table anyway
    Map<String, Long> floors = settings.floors();
    ReadPartition range = (ReadPartition) partition;
    ScanRuns shared = oneOfMany ? ScanRuns.find(runs).orElse(null) : null;
    if (waits && !oneOfMany) {
      floors = lookAgain(servers);
    }
    CursorSettings own = fresh ? settings : settings.later(waits && oneOfMany, floors);
    ScanRuns.Run run =
        shared == null
            ? null
            : shared.join(task.getLocalProperty(EXECUTION_ID), fresh, own.identity());
    return new BatchReader(servers, own, range, columns, run, ignored);
  }

  /** Does what the driver did when it planned the scan, and returns the floors. */
  private Map<String, Long> lookAgain(ReadServers servers) {
    return servers
        .tables()
        .run((sql, host) -> {
          SourceWait wait = new SourceWait(sql, host, servers.retry().cancellation());
          return SourceTables.of(source, sql, host).afterRefresh(wait).awaitApplied(sql, host);
        });
  }

  @Override
  public PartitionReader<InternalRow> createReader(InputPartition partition) {
    throw new UnsupportedOperationException("reads are columnar");
  }
}
