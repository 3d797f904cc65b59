package org.questdbsf.spark.write;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import javax.annotation.Nullable;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.order.Stamp;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.deadletter.executor.RowDeadLetters;
import org.questdbsf.spark.deadletter.write.BadMessages;
import org.questdbsf.spark.deadletter.write.DeadLetterPolicy;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.ShuffleKeys;
import org.questdbsf.spark.json.MessageRows;
import org.questdbsf.spark.json.write.MessageInput;
import org.questdbsf.spark.monitor.watch.WorkedPaths;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.query.OwnShuffle;
import org.questdbsf.spark.report.BatchPlace;
import org.questdbsf.spark.write.keys.KeyPlan;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.rowid.NullKafkaKeys;
import org.questdbsf.spark.write.rowid.OrderedWriter;
import org.questdbsf.spark.write.rowid.RowIds;
import org.questdbsf.spark.write.task.FailPolicy;
import org.questdbsf.spark.write.task.ForwardingWriter;
import org.questdbsf.spark.write.task.GatheredWriter;
import org.questdbsf.spark.write.task.InputPosition;
import org.questdbsf.spark.write.task.KillableWriter;
import org.questdbsf.spark.write.task.LaneWriter;
import org.questdbsf.spark.write.task.LingeringWriter;
import org.questdbsf.spark.write.task.PlacementWriter;
import org.questdbsf.spark.write.task.PlainInput;
import org.questdbsf.spark.write.task.RowErrorPolicy;
import org.questdbsf.spark.write.task.RowInput;
import org.questdbsf.spark.write.task.SfDataWriter;
import org.questdbsf.spark.write.task.TaskErrors;
import org.questdbsf.spark.write.task.TaskIds;
import org.questdbsf.spark.write.task.TaskResults;
import org.questdbsf.spark.write.task.WriteTask;

/** Creates each task's writer. Serialized to the executors. */
public final class SfWriterFactory implements DataWriterFactory, StreamingDataWriterFactory {
  private static final long serialVersionUID = 1L;

  private final WriteFeatures features;
  private final LaneSettings settings;
  private final StructType schema;
  private final ConnectionBudget budget;
  private final TaskResults results;
  private final TableDigests digests; // null if the driver has not looked the tables up
  private final BatchPlace place; // null if the batch's order does not matter
  private final long waitedMillis; // for a server, on the driver and in vain
  private final WorkedPaths worked;
  private StructType withIds; // null unless rows without an id get one
  private long highHalfOfIds;
  private Arrangement arrangement; // null if the rows may arrive in any way
  private int tasks;
  private Holding holding; // null if the tasks write to their tables themselves
  private KeyPlan keys; // null if the tasks need not hash their rows

  SfWriterFactory(
      WriteFeatures features,
      LaneSettings settings,
      StructType schema,
      ConnectionBudget budget,
      TaskResults results,
      TableDigests digests,
      BatchPlace place,
      long waitedMillis) {
    this.features = features;
    this.waitedMillis = waitedMillis;
    this.digests = digests;
    this.place = place;
    this.results = results;
    this.settings = settings;
    this.schema = schema;
    this.budget = budget;
    this.worked = WorkedPaths.of(settings);
  }

  /** Gives rows without an id a fresh one. Takes their schema with that column. */
  SfWriterFactory fillingIds(StructType written, long highHalf) {
    highHalfOfIds = highHalf;
    withIds = written;
    return this;
  }

  SfWriterFactory holding(@Nullable Holding forDriver) {
    holding = forDriver;
    return this;
  }

  SfWriterFactory comparing(@Nullable KeyPlan plan) {
    keys = plan;
    return this;
  }

  /** Makes the tasks check how their rows arrive, and lets Spark recompute the sink's shuffle. */
  SfWriterFactory expecting(Arrangement rows, int partitions) {
    OwnShuffle.allowRecomputation(
        rows == null ? null : rows.keys().stream().map(path -> path.get(0)).toList());
    arrangement = rows;
    tasks = partitions;
    return this;
  }

  @Override
  public DataWriter<InternalRow> createWriter(int partitionId, long taskId) {
    return createWriter(partitionId, taskId, WriteTask.NO_EPOCH);
  }

  @Override
  public DataWriter<InternalRow> createWriter(int partitionId, long taskId, long epochId) {
    worked.learn();
    LanePools pools = features.pools();
    pools.limitConnections(settings, budget);
    if (waitedMillis > 0) {
      pools.driverWaited(settings, waitedMillis);
    }
    StructType written = withIds == null ? schema : withIds;
    Stamp stamp = place == null ? null : place.stamp();
    WriteTask task =
        WriteTask.current(pools, settings, written, partitionId, taskId, epochId, digests, stamp)
            .with(holding)
            .comparing(keys);
    TaskIds ids =
        settings.options().on(SfOption.EXACTLY_ONCE)
            ? TaskIds.exactlyOnce(new RowIds(settings, schema, epochId))
            : nullIds(written, taskId);
    SfDataWriter writer = innermost(features, task, ids);
    if (place != null && place.earlier() != null) {
      pools.follow(settings, place.earlier());
    }
    Optional<Long> linger = settings.options().number(SfOption.LINGER_MILLIS);
    DataWriter<InternalRow> timed =
        linger.isEmpty() ? writer : new LingeringWriter(writer, linger.get(), pools.clock());
    DataWriter<InternalRow> identifying = ids.decorator().apply(timed);
    DataWriter<InternalRow> counting =
        BadMessages.counting(identifying, writer, settings, task.ref());
    DataWriter<InternalRow> checked =
        arrangement == null
            ? new GatheredWriter(counting, writer, schema)
            : arranged(counting, writer, partitionId);
    TaskContext context = task.context();
    DataWriter<InternalRow> killable =
        context == null ? checked : new KillableWriter(checked, context, writer.lanes());
    return results.collecting(killable, writer);
  }

  /** Builds the writer inside all decorators. Chooses its input and its policy for bad rows. */
  public static SfDataWriter innermost(WriteFeatures features, WriteTask task, TaskIds ids) {
    LaneSettings settings = task.settings();
    TaskLanes lanes = new TaskLanes(task.pools(), settings);
    InputPosition position = new InputPosition(task);

    LaneWriter output = new LaneWriter(task, lanes, position);
    FlatSchema flat = new FlatSchema(settings.options(), task.schema());
    MessageRows messages = flat.message().isEmpty() ? null : MessageInput.parser(task, flat);
    RowErrorPolicy errors =
        settings.options().is(SfOption.ON_ROW_ERROR, "dead_letter")
            ? new DeadLetterPolicy(
                task, lanes, position, deadLetters(task, flat, messages), ids.onLetter())
            : new FailPolicy(
                task, lanes, position, features.adviceFor(flat, settings.recorded().session()));
    RowInput input =
        messages == null
            ? new PlainInput(task, flat, position, output, errors)
            : new MessageInput(task, messages, ids.ofMessageRow(), position, output, errors);
    return new SfDataWriter(task, lanes, position, input, output, errors);
  }

  private static RowDeadLetters deadLetters(
      WriteTask task, FlatSchema flat, @Nullable MessageRows messages) {
    RowDeadLetters letters =
        new RowDeadLetters(task.settings(), task.ref(), flat.schema(), task.clock());
    return messages == null ? letters : letters.keeping(messages.letters());
  }

  /** Adds the checks of the distribution and the order. */
  private DataWriter<InternalRow> arranged(
      DataWriter<InternalRow> writer, SfDataWriter innermost, int partition) {
    DataWriter<InternalRow> placed =
        Hook.PLACEMENT.attempt(() -> placed(writer, innermost, partition)).orElse(writer);
    if (!settings.options().on(SfOption.EXACTLY_ONCE)) {
      return placed;
    }
    return Hook.require(
        "check the order of rows for exactly_once=on",
        "Remove exactly_once, and give the table dedup_keys.",
        () -> new OrderedWriter(placed, settings.options(), schema, arrangement.random().names()));
  }

  private DataWriter<InternalRow> placed(
      DataWriter<InternalRow> writer, SfDataWriter innermost, int partition)
      throws ReflectiveOperationException {
    ShuffleKeys keys = new ShuffleKeys(schema, arrangement.keys());
    DataWriter<InternalRow> checked =
        tasks == 1 ? writer : new PlacementWriter(writer, keys, partition, tasks);
    if (tasks >= arrangement.parallelism()) {
      return checked;
    }
    ToIntFunction<InternalRow> sourceOf = keys.partitionAmong(arrangement.parallelism());
    return ForwardingWriter.mapping(
        checked,
        row -> {
          innermost.nextRowIsOf(sourceOf.applyAsInt(row));
          return row;
        });
  }

  private TaskIds nullIds(StructType written, long taskId) {
    // A repair gives an id to the whole message, as its stream did.
    boolean parses =
        settings.options().isSet(SfOption.JSON_COLUMN) && !NullIds.areOfStream(written);
    StructType rows = parses ? new FlatSchema(settings.options(), written).schema() : written;
    UnaryOperator<InternalRow> ids;
    boolean rejects = NullIds.areRejected(settings);
    if (rejects && NullKafkaKeys.areKeys(settings)) {
      ids = NullKafkaKeys.checking(rows, () -> fail(NullKafkaKeys.rejection(settings)));
    } else if (NullIds.position(rows) >= 0) {
      Runnable onNull =
          rejects && NullIds.mayBeKey(settings)
              ? () -> fail(NullIds.rejection(settings))
              : () -> {};
      ids = new NullIds(settings, rows, withIds != null, highHalfOfIds, taskId, onNull)::apply;
    } else {
      return TaskIds.none();
    }
    return parses
        ? TaskIds.ofMessageRows(ids, written.length() != schema.length())
        : TaskIds.ofRows(ids);
  }

  /** The job is at fault and not the row, so this bypasses the dead-letter queue. */
  private static void fail(SfException rejection) {
    throw TaskErrors.brief(rejection.code(), rejection.detail());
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
