package org.questdbsf.spark.read;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.read.CursorSettings;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.Select;
import org.questdbsf.read.SelectCursor;

/** Gives the batches of one task to Spark, which closes the reader however the task ends. */
final class BatchReader implements PartitionReader<ColumnarBatch> {
  private final ReadServers servers;
  private final CursorSettings settings;
  private final Projection ungroupedColumns;
  private final ReadVector[] vectors;
  private final ColumnarBatch batch;
  private Select ungrouped; // null once the groups are known to be right
  private SelectCursor cursor;
  private List<Integer> positions;
  private long discardedBytes;

  BatchReader(
      ReadServers servers,
      CursorSettings settings,
      ReadPartition task,
      Projection columns,
      Projection ungroupedColumns) {
    this.servers = servers;
    this.settings = settings;
    this.ungrouped = task.ungrouped();
    this.ungroupedColumns = ungroupedColumns;
    open(task.select(), columns);
    vectors = columns.output().stream().map(ReadVector::of).toArray(ReadVector[]::new);
    batch = new ColumnarBatch(vectors);
  }

  private void open(Select select, Projection columns) {

    cursor = new SelectCursor(settings, select, columns.types(), BatchReader::unzstd, servers);
    positions = columns.positions();
  }

  /** Uses the library that Spark has for its shuffles. */
  private static byte[] unzstd(byte[] message, int offset, int maxBytes) {
    var packed = new ByteArrayInputStream(message, offset, message.length - offset);
    try (InputStream in = new ZstdInputStreamNoFinalizer(packed)) {
      byte[] content = in.readNBytes(maxBytes);
      if (in.read() >= 0) {
        throw new IOException("it holds more than " + maxBytes + " bytes");
      }
      return content;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public boolean next() throws IOException {
    ResultBatch rows;
    try {
      rows = cursor.next();
      if (rows != null && ungrouped != null && isDoubtful(rows)) {
        cursor.close();
        discardedBytes = cursor.bytesRead();
        open(ungrouped, ungroupedColumns);
        rows = cursor.next();
      }
      ungrouped = null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading from QuestDB");
    }
    if (rows == null) {
      return false;
    }
    for (int i = 0; i < vectors.length; i++) {
      vectors[i].load(rows.columns().get(positions.get(i)), rows.rows());
    }
    batch.setNumRows(rows.rows());
    return true;
  }

  /** Doubtful groups come first, so the first row speaks for all; see {@link Aggregates}. */
  private static boolean isDoubtful(ResultBatch groups) {
    return groups.columns().get(groups.columns().size() - 1).bool(0);
  }

  @Override
  public ColumnarBatch get() {
    return batch;
  }

  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    return ReadMetrics.of(cursor.rowsRead(), discardedBytes + cursor.bytesRead(), cursor.resumes());
  }

  @Override
  public void close() {
    cursor.close();
  }
}
