package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.questdbsf.spark.internals.ShuffleKeys;

/** Adds a task's {@link Placement} to its commit message. Not thread-safe. */
public final class PlacementWriter extends ForwardingWriter {
  private final int partition;
  private final ToIntFunction<InternalRow> partitionOf;
  private final ToLongFunction<InternalRow> hashOf;
  private boolean followsSparksHash = true;
  private Set<Long> listed = new HashSet<>(); // null once the first keys were all in place
  private long lastKey;

  public PlacementWriter(
      DataWriter<InternalRow> writer, ShuffleKeys keys, int partition, int partitions)
      throws ReflectiveOperationException {
    super(writer);
    this.partition = partition;
    this.partitionOf = keys.partitionAmong(partitions);
    this.hashOf = keys.wideHash();
  }

  @Override
  public void write(InternalRow row) throws IOException {
    followsSparksHash &= partitionOf.applyAsInt(row) == partition;
    if (listed != null) {
      list(hashOf.applyAsLong(row));
    }
    writer.write(row);
  }

  private void list(long key) {
    if (key != lastKey || listed.isEmpty()) {
      lastKey = key;
      listed.add(key);
    }
    if (followsSparksHash && listed.size() > Placement.FIRST_KEYS) {
      listed = null;
    }
  }

  Placement placement() {
    long[] keys = listed == null ? null : listed.stream().mapToLong(Long::longValue).toArray();
    return new Placement(followsSparksHash, keys);
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    return ((SfCommitMessage) writer.commit()).with(placement());
  }
}
