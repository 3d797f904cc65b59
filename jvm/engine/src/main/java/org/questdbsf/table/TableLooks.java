package org.questdbsf.table;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlSession;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.PerContext;

/**
 * Shares table lookups on one server among all send loops of a context. Lookups run one at a time
 * on a persistent connection, at most twenty a second. A lookup serves all callers that asked
 * before it began. Later callers wait for the next one, unless an older result is recent enough.
 * Thread-safe.
 *
 * <p>There is no background thread: the first waiter runs the lookup for all. If it is interrupted,
 * another takes its place.
 */
final class TableLooks {
  /**
   * The result of a lookup.
   *
   * @param began when the lookup began, in clock nanoseconds
   * @param dialed when its connection attempt began
   * @param nanos its duration
   * @param names the requested table names, in lower case
   * @param there the existing tables by lower-case name; null if the lookup failed
   * @param failure why it failed, or null
   */
  record Answer(
      long began,
      long dialed,
      long nanos,
      Set<String> names,
      Map<String, TableLookup.TableSummary> there,
      SqlFailure failure) {
    private boolean serves(Question question) {
      return began - question.since >= 0
          && dialed - question.dialedSince >= 0
          && names.containsAll(question.tables);
    }

    /** Returns the existing tables by lower-case name. */
    Map<String, TableLookup.TableSummary> tables() throws SqlFailure {
      if (failure != null) {
        throw failure;
      }
      return there;
    }
  }

  private record Question(Set<String> tables, long since, long dialedSince) {}

  /** A pending or running lookup. */
  private static final class Turn {
    final Set<String> names = new HashSet<>();
    long dialedSince;
    long began;
    boolean over;
    Answer answer; // null if the lookup was aborted

    private Turn(Question first) {
      dialedSince = first.dialedSince;
    }

    private void add(Question question) {
      names.addAll(question.tables);
      if (question.dialedSince - dialedSince > 0) {
        dialedSince = question.dialedSince;
      }
    }

    private boolean serves(Question question) {
      return began - question.since >= 0
          && dialedSince - question.dialedSince >= 0
          && names.containsAll(question.tables);
    }
  }

  /** The minimum interval between the starts of two lookups. */
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Limits lookups to a quarter of the time when the server's SQL is slow. */
  private static final int COST_FACTOR = 4;

  /** The maximum pause between lookups, regardless of their cost. */
  private static final long MOST_REST_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A table that is not requested for this long is left out of later lookups. */
  private static final long FORGET_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final PerContext<Map<Object, TableLooks>> SERVERS =
      PerContext.of(ConcurrentHashMap::new);

  private final SqlSession sql; // used by the thread that runs the lookup
  private final Clock clock;

  // Guarded by this.
  private final Map<String, Long> wanted = new HashMap<>(); // last request time by table name
  private Answer last;
  private Turn running;
  private Turn next;
  private long lookAt;
  private long asked;

  private TableLooks(SqlSession sql, Clock clock) {
    this.sql = sql;
    this.clock = clock;
    this.lookAt = clock.nanoTime();
    this.asked = lookAt;
  }

  /**
   * Looks up tables, or reuses the result of another loop's lookup.
   *
   * @param tables names in lower case
   * @param since the earliest acceptable start of the lookup, in clock nanoseconds
   * @param dialedSince the earliest acceptable start of its connection, since the server behind an
   *     address can change
   * @throws SqlFailure when the secret of the connection cannot be resolved
   */
  static Answer look(
      SqlOverHttp sql, Endpoint endpoint, List<String> tables, long since, long dialedSince)
      throws SqlFailure, InterruptedException {
    Object login = sql.login(endpoint);
    Map<Object, TableLooks> servers = SERVERS.in(sql.context());
    servers.entrySet().removeIf(e -> !e.getKey().equals(login) && e.getValue().isForgotten());
    TableLooks looks =
        servers.computeIfAbsent(
            login, key -> new TableLooks(sql.session(endpoint), sql.context().clock()));
    return looks.ask(new Question(Set.copyOf(tables), since, dialedSince));
  }

  private synchronized boolean isForgotten() {
    return running == null && next == null && clock.nanoTime() - asked > FORGET_NANOS;
  }

  private Answer ask(Question question) throws InterruptedException {
    while (true) {
      Turn turn;
      boolean first = false;
      synchronized (this) {
        asked = clock.nanoTime();
        question.tables.forEach(table -> wanted.put(table, asked));
        if (last != null && last.serves(question)) {
          return last;
        }
        if (running != null && running.serves(question)) {
          turn = running;
        } else {
          first = next == null;
          next = first ? new Turn(question) : next;
          next.add(question);
          turn = next;
        }
      }
      Answer answer = first ? make(turn) : await(turn);
      if (answer != null) {
        return answer;
      }
    }
  }

  private synchronized Answer await(Turn turn) throws InterruptedException {
    while (!turn.over) {
      wait();
    }
    return turn.answer;
  }

  private Answer make(Turn turn) throws InterruptedException {
    try {
      begin(turn);
      turn.answer = look(turn);
      return turn.answer;
    } finally {
      end(turn);
    }
  }

  /** Waits until the lookup may start. No tables can be added to it afterwards. */
  private synchronized void begin(Turn turn) throws InterruptedException {
    for (long left = 1; left > 0; ) {
      left = running == null ? lookAt - clock.nanoTime() : Long.MAX_VALUE;
      if (left > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    }
    next = null;
    running = turn;
    turn.began = clock.nanoTime();
    wanted.values().removeIf(when -> turn.began - when > FORGET_NANOS);
    turn.names.addAll(wanted.keySet());
  }

  private Answer look(Turn turn) throws InterruptedException {
    Map<String, TableLookup.TableSummary> there = null;
    SqlFailure failure = null;
    try {
      there = Map.copyOf(TableLookup.look(sql, turn.names, turn.dialedSince));
    } catch (SqlFailure e) {
      failure = e;
    }
    long nanos = clock.nanoTime() - turn.began;
    return new Answer(turn.began, sql.dialed(), nanos, Set.copyOf(turn.names), there, failure);
  }

  private synchronized void end(Turn turn) {
    if (next == turn) {
      next = null;
    }
    if (running == turn) {
      running = null;
      long nanos = clock.nanoTime() - turn.began;
      long rest = Math.min(COST_FACTOR * nanos, nanos + MOST_REST_NANOS);
      lookAt = turn.began + Math.max(MIN_INTERVAL_NANOS, rest);
    }
    if (turn.answer != null && turn.answer.failure == null) {
      last = turn.answer;
    }
    turn.over = true;
    notifyAll();
  }
}
