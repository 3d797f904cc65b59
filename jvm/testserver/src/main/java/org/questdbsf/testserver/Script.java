package org.questdbsf.testserver;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.questdbsf.qwp.decode.QwpMessage;

/**
 * Controls how one port deviates from a healthy server. Unless noted otherwise, changes apply
 * immediately, including to open connections. Thread-safe.
 *
 * <p>By default the port sends cumulative acks like a real server: every 8 messages, when it runs
 * out of input, on PING, and before it closes.
 */
public final class Script {
  /** Batch cap of a server with the documented receive buffer of 2 MiB. */
  public static final int DEFAULT_MAX_BATCH_BYTES = 2 * 1024 * 1024 - 14;

  private static final long DEFAULT_IDLE_TIMEOUT_MILLIS = 300_000;
  private static final long DEFAULT_QUERY_TIMEOUT_MILLIS = 60_000;
  private static final String DEFAULT_ROLE = "STANDALONE";

  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final Release likeAtStart;

  private long ackDelayMillis;
  private int ackEvery;
  private boolean holdAcks;
  private Refusal nack;
  private Cut close;
  private Cut drop;
  private int refuseStatus;
  private Integer refuseTimes;
  private Map<String, String> refuseHeaders = Map.of();
  private String role = DEFAULT_ROLE;
  private int maxBatchBytes = DEFAULT_MAX_BATCH_BYTES;
  private boolean advertiseMaxBatch = true;
  private boolean grantDurableAcks;
  private boolean holdDurableAcks;
  private boolean silent;
  private long upgradeDelayMillis;
  private int httpStatus;
  private long idleTimeoutMillis = DEFAULT_IDLE_TIMEOUT_MILLIS;
  private int maxTables = ConnectionTables.MAX_TABLES;
  private int maxUncommittedRows = OpenTable.MAX_UNCOMMITTED_ROWS;
  private boolean denySuspendedWrites;
  private Release like;
  private boolean tellRelease = true;
  private boolean adaptiveCommits;
  private Cut readDrop;
  private long readDelayMillis;
  private int readBatchRows = ResultBatches.MAX_ROWS;
  private long queryTimeoutMillis = DEFAULT_QUERY_TIMEOUT_MILLIS;

  Script(Release likeAtStart) {
    this.likeAtStart = likeAtStart;
    this.like = likeAtStart;
  }

  /** Delays every ack and error reply, preserving their order. */
  public Script ackDelayMillis(long millis) {
    return change(() -> ackDelayMillis = millis);
  }

  /** Acknowledges only every n-th message, on PING and before close. 0 restores the default. */
  public Script ackEvery(int messages) {
    return change(() -> ackEvery = messages);
  }

  /** Commits, but acknowledges nothing until this is set to false again. */
  public Script holdAcks(boolean hold) {
    return change(() -> holdAcks = hold);
  }

  /** Refuses messages. Null removes the rule. */
  public Script nack(NackRule rule) {
    return change(() -> nack = rule == null ? null : new Refusal(rule));
  }

  /** Ends connections with a close frame. Null removes the rule. */
  public Script close(CutRule rule) {
    return change(() -> close = rule == null ? null : new Cut(rule));
  }

  /** Resets connections. Null removes the rule. */
  public Script drop(CutRule rule) {
    return change(() -> drop = rule == null ? null : new Cut(rule));
  }

  /**
   * Refuses upgrades with this status and these headers. 0 accepts them again. A 421 also carries
   * the role, unless the headers override it.
   */
  public Script refuse(int status, Map<String, String> headers) {
    return refuse(status, headers, null);
  }

  /** Like {@link #refuse(int, Map)}, but only for {@code times} upgrades (null for all). */
  public Script refuse(int status, Map<String, String> headers, Integer times) {
    return change(() -> {
      refuseStatus = status;
      refuseHeaders = headers == null ? Map.of() : Map.copyOf(headers);
      refuseTimes = times;
    });
  }

  /** Sets the role in X-QuestDB-Role and in SERVER_INFO. Null omits the header. */
  public Script role(String newRole) {
    return change(() -> role = newRole);
  }

  /**
   * Sets and advertises the maximum message size. A larger message closes the connection with code
   * 1009. 0 uses the default cap without advertising it.
   */
  public Script maxBatchBytes(int bytes) {
    return change(() -> {
      maxBatchBytes = bytes == 0 ? DEFAULT_MAX_BATCH_BYTES : bytes;
      advertiseMaxBatch = bytes != 0;
    });
  }

  /** Grants requests for durable acks. By default they are ignored, as in open-source QuestDB. */
  public Script grantDurableAcks(boolean grant) {
    return change(() -> grantDurableAcks = grant);
  }

  /** Grants only the tier {@code local}, like 10.2 with {@code cairo.commit.mode=adaptive}. */
  public Script adaptiveCommits(boolean adaptive) {
    return change(() -> adaptiveCommits = adaptive);
  }

  /** Withholds the durable acknowledgements of a connection's strongest tier, or releases them. */
  public Script holdDurableAcks(boolean hold) {
    return change(() -> holdDurableAcks = hold);
  }

  /**
   * Simulates half-open connections. They stay open, but the server reads nothing and sends
   * nothing, not even replies to upgrades, PING or CLOSE.
   */
  public Script silent(boolean quiet) {
    return change(() -> silent = quiet);
  }

  /** Delays the response to upgrades. */
  public Script upgradeDelayMillis(long millis) {
    return change(() -> upgradeDelayMillis = millis);
  }

  /**
   * Simulates unreachable SQL: answers proxied requests, such as {@code /exec}, with this status. 0
   * forwards them again.
   */
  public Script httpStatus(int status) {
    return change(() -> httpStatus = status);
  }

  /**
   * Sets the idle time after which new connections are closed without a close frame. The default is
   * 5 minutes, as on a real server. 0 disables the timeout.
   */
  public Script idleTimeoutMillis(long millis) {
    return change(() -> idleTimeoutMillis = millis);
  }

  /** Limits how many tables each new connection may write to (default: 10,000). */
  public Script maxTables(int tables) {
    return change(() -> maxTables = tables);
  }

  /** Imitates {@code qwp.max.uncommitted.rows}: the OK of 10.0 omits the commit that it forces. */
  public Script maxUncommittedRows(int rows) {
    return change(() -> maxUncommittedRows = rows);
  }

  /** Imitates {@code cairo.wal.apply.suspended.write.denied}. */
  public Script denySuspendedWrites(boolean deny) {
    return change(() -> denySuspendedWrites = deny);
  }

  /** Imitates this release. {@link #reset} returns to the one that the server started with. */
  public Script like(Release release) {
    return change(() -> like = release);
  }

  /** Whether {@code build()} and {@code /settings} name the imitated release, as by default. */
  public Script tellRelease(boolean tell) {
    return change(() -> tellRelease = tell);
  }

  /**
   * Cuts a read connection, without a close frame, when a query has sent this many batches. The
   * client receives those batches and nothing more.
   *
   * @param times how many connections to cut: null for all, 0 for none
   */
  public Script readDrop(long afterBatches, Integer times) {
    return change(() -> readDrop = new Cut(new CutRule(0, null, afterBatches, times)));
  }

  /** Waits before each result batch. */
  public Script readDelayMillis(long millis) {
    return change(() -> readDelayMillis = millis);
  }

  /** Lowers the rows of a result batch. 0 restores the default of 16,384. */
  public Script readBatchRows(int rows) {
    int most = ResultBatches.MAX_ROWS;
    return change(() -> readBatchRows = rows > 0 ? Math.min(rows, most) : most);
  }

  /** Imitates {@code query.timeout} for new queries on {@code /read/v1} (default: 60 s). */
  public Script queryTimeoutMillis(long millis) {
    return change(() -> queryTimeoutMillis = millis);
  }

  /** Restores the behaviour of a healthy server. */
  public Script reset() {
    return change(this::resetAll);
  }

  /**
   * Applies a JSON object. Keys are the setter names in snake_case. Null values are ignored.
   *
   * <pre>{@code
   * {"reset": true,                     applied first
   *  "ack_delay_millis": 500, "ack_every": 100, "hold_acks": true,
   *  "nack": {"status": 9, "message": "disk full", "table": "t", "after_messages": 3, "times": 2},
   *  "close": {"code": 1011, "reason": "x", "after_messages": 3, "times": 1},
   *  "drop_after_messages": 3, "drop_times": 1,
   *  "refuse_status": 421, "refuse_headers": {"X-QuestDB-Role": "REPLICA"}, "refuse_times": 2,
   *  "role": "PRIMARY", "max_batch_bytes": 131072,
   *  "durable_acks": {"grant": true, "hold": true}, "adaptive_commits": true,
   *  "silent": true, "upgrade_delay_millis": 100, "http_status": 405,
   *  "idle_timeout_millis": 1000, "max_tables": 3, "tell_release": false,
   *  "max_uncommitted_rows": 50000, "deny_suspended_writes": true, "like": "10.1",
   *  "read_drop_after_batches": 2, "read_drop_times": 1, "read_delay_millis": 100,
   *  "read_batch_rows": 100, "query_timeout_millis": 500}
   * }</pre>
   *
   * <p>A rule without {@code times} always applies. {@code "times": 0} removes the rule.
   *
   * @throws IllegalArgumentException if the JSON is invalid; the script is then unchanged
   */
  public Script apply(String json) {
    List<Runnable> assignments = new ScriptJson(this).read(json);
    return change(() -> assignments.forEach(Runnable::run));
  }

  /** Adds a listener that runs after each change, on the thread that made the change. */
  void addListener(Runnable listener) {
    listeners.add(listener);
  }

  void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  synchronized long ackDelayMillis() {
    return ackDelayMillis;
  }

  synchronized int ackEvery() {
    return ackEvery;
  }

  synchronized boolean acksHeld() {
    return holdAcks;
  }

  /** The rule that refuses this message, or null; counts the message. */
  synchronized NackRule refusalOf(QwpMessage message) {
    return nack != null && nack.hits(message) ? nack.rule : null;
  }

  synchronized Cut close() {
    return close;
  }

  synchronized Cut drop() {
    return drop;
  }

  /** The status to refuse this upgrade with, or 0; counts the upgrade. */
  synchronized int refuseUpgrade() {
    if (refuseStatus == 0 || refuseTimes != null && refuseTimes == 0) {
      return 0;
    }
    if (refuseTimes != null) {
      refuseTimes--;
    }
    return refuseStatus;
  }

  synchronized Map<String, String> refuseHeaders() {
    return refuseHeaders;
  }

  synchronized String role() {
    return role;
  }

  synchronized int maxBatchBytes() {
    return maxBatchBytes;
  }

  synchronized boolean maxBatchAdvertised() {
    return advertiseMaxBatch;
  }

  /** The answer to a request for durable acks: all that was asked for, or null. */
  synchronized String durableGrant(String asked) {
    boolean tiers = like == Release.V10_2;
    return switch (asked) {
      case "true" -> grantDurableAcks ? "enabled" : null;
      case "local" -> tiers && (grantDurableAcks || adaptiveCommits) ? asked : null;
      case "replicated", "local,replicated" -> tiers && grantDurableAcks ? asked : null;
      default -> null;
    };
  }

  synchronized Identity identity() {
    return tellRelease ? like.identity() : Identity.UNTOLD;
  }

  synchronized boolean durableAcksHeld() {
    return holdDurableAcks;
  }

  synchronized boolean isSilent() {
    return silent;
  }

  synchronized long upgradeDelayMillis() {
    return upgradeDelayMillis;
  }

  synchronized int httpStatus() {
    return httpStatus;
  }

  synchronized long idleTimeoutMillis() {
    return idleTimeoutMillis;
  }

  synchronized int maxTables() {
    return maxTables;
  }

  synchronized int maxUncommittedRows() {
    return maxUncommittedRows;
  }

  synchronized boolean suspendedWritesDenied() {
    return denySuspendedWrites;
  }

  synchronized Release like() {
    return like;
  }

  synchronized Cut readDrop() {
    return readDrop;
  }

  synchronized long readDelayMillis() {
    return readDelayMillis;
  }

  synchronized int readBatchRows() {
    return readBatchRows;
  }

  synchronized long queryTimeoutMillis() {
    return queryTimeoutMillis;
  }

  private void resetAll() {
    ackDelayMillis = 0;
    ackEvery = 0;
    holdAcks = false;
    nack = null;
    close = null;
    drop = null;
    refuseStatus = 0;
    refuseTimes = null;
    refuseHeaders = Map.of();
    role = DEFAULT_ROLE;
    maxBatchBytes = DEFAULT_MAX_BATCH_BYTES;
    advertiseMaxBatch = true;
    grantDurableAcks = false;
    holdDurableAcks = false;
    silent = false;
    upgradeDelayMillis = 0;
    httpStatus = 0;
    idleTimeoutMillis = DEFAULT_IDLE_TIMEOUT_MILLIS;
    maxTables = ConnectionTables.MAX_TABLES;
    maxUncommittedRows = OpenTable.MAX_UNCOMMITTED_ROWS;
    denySuspendedWrites = false;
    like = likeAtStart;
    tellRelease = true;
    adaptiveCommits = false;
    readDrop = null;
    readDelayMillis = 0;
    readBatchRows = ResultBatches.MAX_ROWS;
    queryTimeoutMillis = DEFAULT_QUERY_TIMEOUT_MILLIS;
  }

  private Script change(Runnable assignment) {
    synchronized (this) {
      assignment.run();
    }
    listeners.forEach(Runnable::run);
    return this;
  }

  /** A rule with its counts; guarded by the script. */
  private static final class Refusal {
    private final NackRule rule;
    private long seen;
    private long refused;

    private Refusal(NackRule rule) {
      this.rule = rule;
    }

    private boolean hits(QwpMessage message) {
      if (rule.table() != null
          && message.tables().stream().noneMatch(t -> t.name().equalsIgnoreCase(rule.table()))) {
        return false;
      }
      boolean hit =
          seen++ >= rule.afterMessages() && (rule.times() == null || refused < rule.times());
      if (hit) {
        refused++;
      }
      return hit;
    }
  }

  /** A rule and how many connections it has ended. */
  static final class Cut {
    private final CutRule rule;
    private final AtomicInteger done = new AtomicInteger();

    private Cut(CutRule rule) {
      this.rule = rule;
    }

    CutRule rule() {
      return rule;
    }

    /** Whether one more connection may be ended; counts it. */
    boolean take() {
      return rule.times() == null || done.getAndIncrement() < rule.times();
    }
  }
}
