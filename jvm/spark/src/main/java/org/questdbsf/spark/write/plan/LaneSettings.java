package org.questdbsf.spark.write.plan;

import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SecretRef;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.staged.PlannedWrite;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.rows.Numbering;

/**
 * The settings that a task needs to borrow a lane. Sent to the executors.
 *
 * @param options the options of the query
 * @param config the engine's settings as the driver validated them; lanes use {@link #senderConfig}
 * @param plan how rows are written
 * @param streaming false for a batch write
 * @param queryId Spark's id of the query, for names and messages
 * @param run higher for each run that the driver starts, so also after a restart of a stream
 * @param senderId family of the slots
 * @param onMissing what lanes do if a table is missing
 * @param times the times that the table took when the query started; null if the driver has not
 *     seen it
 * @param keys the deduplication keys that the table had then; empty if the driver has not seen it
 * @param route how the rows reach their table
 * @param recorded fits the plan to a table's recorded Spark types
 * @param letters null without {@code dead_letter_dir}
 * @param enclosing null outside {@code foreachBatch}
 * @param guards the checks that the driver leaves to the tasks
 */
public record LaneSettings(
    SfOptions options,
    SenderConfig config,
    RowPlan plan,
    boolean streaming,
    String queryId,
    long run,
    String senderId,
    OnMissingTable onMissing,
    Times times,
    List<String> keys,
    Route route,
    RecordedColumns recorded,
    DeadLetterDir letters,
    EnclosingBatch enclosing,
    RowGuards guards)
    implements Serializable {

  /**
   * The oldest time that a table's TTL keeps, its read-only partitions and its views' history.
   *
   * @param takesExpired for the repeat of a stored version, whose rows may have expired since
   */
  public record Times(
      long ttlFloorMicros, ReadOnlyPartitions readOnly, LiveHistory history, boolean takesExpired)
      implements Serializable {
    public static final Times ALL = new Times(RetentionFloor.NONE, ReadOnlyPartitions.NONE);

    public Times(long ttlFloorMicros, ReadOnlyPartitions readOnly) {
      this(ttlFloorMicros, readOnly, LiveHistory.NONE, /* takesExpired= */ false);
    }

    /** These times with other read-only partitions. */
    public Times with(ReadOnlyPartitions partitions) {
      return new Times(ttlFloorMicros, partitions, history, takesExpired);
    }

    /** These times without a view's history. */
    public Times after(LiveHistory kept) {
      return new Times(ttlFloorMicros, readOnly, kept, takesExpired);
    }

    /** These times without the TTL. */
    public Times withExpired() {
      return new Times(RetentionFloor.NONE, readOnly, LiveHistory.NONE, /* takesExpired= */ true);
    }
  }

  /**
   * The key under which tasks share lanes: those of one streaming query, or of batch writes with
   * the same options. Contains secrets; never display it.
   */
  public String identity() {
    String owner = streaming ? queryId : options.commitOn().onDisk() ? senderId : "";
    String place = letters == null ? "" : letters.uri(); // sessions may resolve a path differently
    // A slot records one zone for the times that it holds uncast.
    String zone = options.commitOn().onDisk() ? recorded.session().getId() : "";
    // With equal options, a write in foreachBatch waits longer than another batch write.
    String kind = streaming + "|" + config.reconnectMaxDurationMillis();
    kind += times != null && times.takesExpired ? "|repeat" : "";
    kind += route instanceof Route.Group ? route : "";
    return kind + "|" + owner + "|" + options.identity() + place + onMissing + zone + plan;
  }

  /** The text from which {@code exactly_once} derives the high halves of this write's ids. */
  public String idOwner() {
    return enclosing == null ? queryId : EnclosingBatch.idOwner(enclosing.streamId(), options);
  }

  /** The micro-batch of a task with this epoch. Spark gives no epoch in {@code foreachBatch}. */
  public long microBatch(long epoch) {
    return enclosing == null ? epoch : enclosing.number();
  }

  /** What follows the last sentence of OUTAGE_BUDGET_EXHAUSTED; empty outside foreachBatch. */
  public String outageCure() {
    return enclosing == null
        ? ""
        : " To let a write in foreachBatch wait as long as a stream does, set"
            + " reconnect_max_duration_millis=0.";
  }

  /**
   * Identifies the writes whose batches are kept in order: those with one {@code sf_dir}, {@code
   * sender_id} and target.
   */
  public String writer(String ofSenderId) {
    String target = options.text(SfOption.TARGET_ID).orElse(config.endpoints().toString());
    return Path.of(options.get(SfOption.SF_DIR)).normalize() + "|" + ofSenderId + "|" + target;
  }

  /** Whether this is the streaming sink, or a write in {@code foreachBatch}. */
  public boolean isInStream() {
    return streaming || enclosing != null;
  }

  /** Whether {@link #plan} names a staging table. */
  public boolean isStaged() {
    return route instanceof Route.Staged;
  }

  /** The route of a write that {@link #isStaged}. */
  public Route.Staged staged() {
    return (Route.Staged) route;
  }

  /**
   * These settings for the lanes on which the driver commits. A transaction is acknowledged only as
   * a whole, so they must wait neither for space nor for each other. The held rows limit both.
   *
   * @param segmentBytes enough for the largest frame
   */
  public LaneSettings forCommits(long segmentBytes) {
    return ofDriver(segmentBytes, route);
  }

  /** As {@link #forCommits}, for a group whose frames wait in this folder. */
  public LaneSettings forGroups(long segmentBytes, Path folder) {
    return ofDriver(segmentBytes, new Route.Group(folder.toString()));
  }

  private LaneSettings ofDriver(long segmentBytes, Route own) {
    return new LaneSettings(
        (options.isSet(SfOption.SF_DIR) ? options.withoutSlots() : options)
            .with(SfOption.MAX_LANES, "4096")
            .with(SfOption.SF_MAX_SEGMENT_BYTES, Long.toString(segmentBytes)),
        config.with(ConnectKey.SF_MAX_TOTAL_BYTES, Long.toString(1L << 50)),
        plan,
        streaming,
        queryId,
        run,
        senderId,
        onMissing,
        times,
        keys,
        own,
        recorded,
        letters,
        enclosing,
        guards);
  }

  /** Returns these settings with other checks for the tasks. */
  public LaneSettings with(RowGuards others) {
    return new LaneSettings(
        options, config, plan, streaming, queryId, run, senderId, onMissing, times, keys, route,
        recorded, letters, enclosing, others);
  }

  /** Whether the options ask for deduplication keys, which counts if a table is unknown. */
  public boolean expectsKeys() {
    return ExactWrites.expectKeys(options);
  }

  /** The folded deduplication keys that the driver has seen, and those that the options name. */
  public Set<String> knownKeys() {
    return Stream.of(keys, options.list(SfOption.DEDUP_KEYS), options.list(SfOption.UPDATE_KEYS))
        .flatMap(List::stream)
        .map(Names::fold)
        .collect(Collectors.toSet());
  }

  /** Whether tasks must find the rows that replace each other, since no commit compares them. */
  public boolean tasksCompareKeys() {
    return (!isStaged() || !staged().comparesKeys())
        && !options.allowed().lifts(ErrorCode.ROWS_MERGED);
  }

  /** Whether its rows can wait in a slot and then replace those of a later batch. */
  public boolean needsOrder() {
    return options.commitOn().onDisk() && !options.on(SfOption.EXACTLY_ONCE);
  }

  /** Returns these settings for a staging table, which lanes must never create. */
  public LaneSettings forStaging(PlannedWrite write) {
    StagedRequest request = write.request();
    Numbering numbering = write.numbering();
    boolean empty = times != null && request.replaced() instanceof Replaced.All;
    long maxBytes =
        request.replaced() instanceof Replaced.None && options.on(SfOption.ATOMIC)
            ? options.number(SfOption.ATOMIC_MAX_BYTES).orElseThrow()
            : Long.MAX_VALUE;
    boolean merges = write.rewritesStoredRows(); // which has rules of its own
    boolean appends =
        request.ifTableExists() == IfNameTaken.APPEND
            || (request.replaced() instanceof Replaced.None && !merges);
    // A plain append is staged to create its table or to keep values, and must act as the others.
    boolean isPlainAppend = appends && !options.on(SfOption.ATOMIC);
    boolean comparesKeys =
        !merges && !isPlainAppend && !options.allowed().lifts(ErrorCode.ROWS_MERGED);
    return new LaneSettings(
        options.with(SfOption.TABLE, request.table()),
        config,
        plan.staged(request.names().staging(), numbering),
        streaming,
        queryId,
        run,
        senderId,
        OnMissingTable.FAIL,
        empty || (times != null && write.rewritesStoredRows()) ? Times.ALL : times,
        keys,
        new Route.Staged(
            numbering,
            maxBytes,
            write.ttl().orElse(null),
            appends,
            comparesKeys,
            request.ifTableExists() == IfNameTaken.APPEND),
        recorded,
        letters,
        enclosing,
        guards.forStaging());
  }

  /** The user's table, where a staged write has its staging table. Takes null too. */
  public String userTable(String written) {
    return isStaged() && plan.table().equals(written) ? options.get(SfOption.TABLE) : written;
  }

  /** Saves dead letters under the user's table, because they outlive a staging table. */
  public DeadLetterSink forUser(DeadLetterSink sink) {
    if (!isStaged()) {
      return sink;
    }
    return ofStaging(sink, userTable(plan.table()));
  }

  /** Saves the frames of a staging table as frames of the user's table. */
  public static DeadLetterSink ofStaging(DeadLetterSink sink, String table) {
    return (slot, fsn, frame, error) -> {
      byte[] renamed = FramePeek.at(frame, 0, frame.length).withTable(table);
      return sink.store(
          slot,
          fsn,
          FramePeek.at(renamed, 0, renamed.length).withoutColumn(Numbering.COLUMN),
          error.table() == null ? error : error.withTable(table));
    };
  }

  /** The engine's settings, with segments sized for this executor's number of lanes. */
  public SenderConfig senderConfig(int lanes) {
    long segment = SenderSettings.segmentBytes(options, config.totalBytes(), lanes);
    return config.with(ConnectKey.SF_MAX_SEGMENT_BYTES, Long.toString(segment));
  }

  /**
   * Checks that this executor has the secrets, which the driver could only check for itself. With
   * {@code initial_connect=wait} a file may still appear; a variable of a running process cannot.
   *
   * @throws SfException SECRET_UNRESOLVED
   */
  public void requireSecrets() {
    boolean waits = options.is(SfOption.INITIAL_CONNECT, "wait");
    Map<ConnectKey, String> texts = config.asMap();
    for (ConnectKey key : ConnectKey.values()) {
      String text = texts.get(key);
      boolean unused = key == ConnectKey.TLS_ROOTS_PASSWORD && !config.tlsVerify();
      if (text == null || unused || (waits && !text.startsWith("${env:"))) {
        continue;
      }
      try {
        if (key.isSecret()) {
          SecretRef.parse(key.key(), text).resolve();
        } else if ((key == ConnectKey.CLIENT_CERT || key == ConnectKey.CLIENT_KEY)
            && !Files.isReadable(Path.of(text))) {
          throw new SfException(
              ErrorCode.SECRET_UNRESOLVED,
              "the file %s=%s cannot be read.".formatted(key.key(), text));
        }
      } catch (SfException e) {
        String advice =
            " Executors need the secret as well as the driver: set a variable with"
                + " spark.executorEnv.NAME, and send a file with --files or mount it.";
        throw new SfException(e.code(), "on an executor, " + e.detail() + advice, e);
      }
    }
  }

  /** The requirements on a table for these rows. */
  public TableSpec table(String name) {
    // The driver has checked the keys of a staged write's own table.
    SfOptions required = !isStaged() ? options : options.without(SfOption.DEDUP_KEYS);
    String ttl = isStaged() ? staged().ttl() : null;
    return guards
        .newTables()
        .spec(name, onMissing, action -> SenderSettings.table(required, plan, name, action, ttl));
  }

  @Override
  public String toString() {
    return "LaneSettings[" + options + ", sender_id=" + senderId + ", query=" + queryId + "]";
  }
}
