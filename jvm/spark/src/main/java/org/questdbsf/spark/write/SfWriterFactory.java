package org.questdbsf.spark.write;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.JoinedRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Server;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.lane.LanePools;
import org.questdbsf.spark.lane.RowDeadLetters;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.BatchPlace;
import org.questdbsf.spark.report.TaskRef;

/** Creates each task's writer. Serialized to the executors. */
final class SfWriterFactory implements DataWriterFactory, StreamingDataWriterFactory {
  private static final long serialVersionUID = 1L;

  /** Epoch of a batch write. */
  static final long NO_EPOCH = -1;

  private final LaneSettings settings;
  private final StructType schema;
  private final ConnectionBudget budget;
  private final TaskResults results;
  private final TableDigests digests; // null if the driver has not looked the tables up
  private final BatchPlace place; // null if the batch's order does not matter
  private final long waitedMillis; // for a server, on the driver and in vain
  private final Map<Endpoint, Set<String>> worked;
  private StructType withIds; // null unless rows without an id get one
  private long highHalfOfIds;

  SfWriterFactory(
      LaneSettings settings,
      StructType schema,
      ConnectionBudget budget,
      TaskResults results,
      TableDigests digests,
      BatchPlace place,
      long waitedMillis) {
    this.waitedMillis = waitedMillis;
    this.digests = digests;
    this.place = place;
    this.results = results;
    this.settings = settings;
    this.schema = schema;
    this.budget = budget;
    this.worked = server().worked();
  }

  /** Gives rows without an id a fresh one. Takes their schema with that column. */
  SfWriterFactory fillingIds(StructType written, long highHalf) {
    highHalfOfIds = highHalf;
    withIds = written;
    return this;
  }

  private Server server() {
    return Server.of(settings.config().connectSettings(), EngineContext.shared());
  }

  @Override
  public DataWriter<InternalRow> createWriter(int partitionId, long taskId) {
    return createWriter(partitionId, taskId, NO_EPOCH);
  }

  @Override
  public DataWriter<InternalRow> createWriter(int partitionId, long taskId, long epochId) {
    server().learn(worked);
    LanePools pools = LanePools.shared();
    pools.limitConnections(settings, budget);
    if (waitedMillis > 0) {
      pools.driverWaited(settings, waitedMillis);
    }
    StructType written = withIds == null ? schema : withIds;
    SfDataWriter writer = new SfDataWriter(pools, settings, written, partitionId, taskId, epochId);
    writer.relyOn(digests);
    if (place != null) {
      writer.stampWith(place.stamp());
      if (place.earlier() != null) {
        pools.follow(settings, place.earlier());
      }
    }
    Optional<Long> linger = settings.options().number(SfOption.LINGER_MILLIS);
    DataWriter<InternalRow> timed =
        linger.isEmpty() ? writer : new LingeringWriter(writer, linger.get(), pools.clock());
    DataWriter<InternalRow> identifying =
        settings.options().on(SfOption.EXACTLY_ONCE)
            ? new IdentifyingWriter(timed, settings, schema, epochId)
            : withNullIds(timed, writer, written, taskId);
    TaskRef task = RowDeadLetters.task(settings, epochId, partitionId, taskId);
    DataWriter<InternalRow> counting = BadMessages.counting(identifying, settings, task);
    return results.collecting(
        new GatheredWriter(counting, writer, schema), writer::reportOfFailure);
  }

  private DataWriter<InternalRow> withNullIds(
      DataWriter<InternalRow> writer, SfDataWriter innermost, StructType written, long taskId) {
    // A repair gives an id to the whole message, as its stream did.
    boolean parses =
        settings.options().isSet(SfOption.JSON_COLUMN) && !NullIds.areOfStream(written);
    StructType rows = parses ? new FlatSchema(settings.options(), written).schema() : written;
    if (NullIds.position(rows) < 0) {
      return writer;
    }
    NullIds ids =
        new NullIds(settings, rows, withIds != null, highHalfOfIds, taskId, results::countNullId);
    if (!parses) {
      return ForwardingWriter.mapping(writer, ids::apply);
    }
    innermost.mapMessageRows(ids::apply); // the rows of one message must not share an id
    JoinedRow joined = new JoinedRow();
    InternalRow noId = new GenericInternalRow(1);
    return written.length() == schema.length()
        ? writer
        : ForwardingWriter.mapping(writer, row -> joined.apply(row, noId));
  }

  /** Writes the version first, because another version might fail on the rest or misread it. */
  private void writeObject(ObjectOutputStream out) throws IOException {
    BuildInfo driver = BuildInfo.loaded();
    out.writeUTF(driver.version());
    out.writeUTF(driver.place());
    out.defaultWriteObject();
  }

  private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
    BuildInfo driver = new BuildInfo(in.readUTF(), in.readUTF());
    BuildInfo executor = BuildInfo.loaded();
    if (!driver.version().equals(executor.version())) {
      throw new SfException(
          ErrorCode.VERSION_MISMATCH,
          ("The driver runs version %s of this sink, but this executor runs %s. The task wrote"
                  + " nothing. Install one version on all hosts: check $SPARK_HOME/jars,"
                  + " spark.executor.extraClassPath, spark.jars and spark.jars.packages.")
              .formatted(driver, executor));
    }
    in.defaultReadObject();
  }

  @Override
  public String toString() {
    return "SfWriterFactory[" + settings + "]";
  }
}
