package org.questdbsf.deliver.core;

import static org.questdbsf.metadata.TableCache.later;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.questdbsf.admission.TableWatch;

/**
 * Begins the lookups of one connection, one at a time, and takes their answers.
 *
 * <p>A lookup under way blocks nothing. Replies are read, PINGs are sent, and frames go on unless
 * their own table is due. So an answer may be older than some OKs and frames. It decides only the
 * OKs that were held when it was requested, and only the frame that was next then is
 * <em>approved</em> by it, which means that this frame may go however old the answer is.
 */
final class Lookups {
  private static final long NO_FRAME = -1;
  private static final long COMMIT = -2;
  private static final long MOST_LEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * While durable acks are awaited, tables are looked up although no frame needs it. A table whose
   * last lookup has failed always asks for another, so those lookups are this far apart.
   */
  private static final long CONFIRMING_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * A lookup under way.
   *
   * @param decides whether it is one that checks tables, and not one for visible rows
   * @param heldThrough the newest OK that was held when it was requested
   * @param approves the frame that may rely on it whatever its age, {@link #COMMIT} or {@link
   *     #NO_FRAME}
   */
  private record Pending(boolean decides, long heldThrough, long approves, long askedAt) {}

  /** What is left to do for the OKs of a connection that has ended. */
  private enum Last {
    NOTHING,
    LOOK_UP,
    ACCEPT_COMPLETE
  }

  private final Context context;
  private final Wire wire;
  private final HeldOks held;
  private Pending pending; // null if no lookup is under way
  private long approved = NO_FRAME;
  private long repeated = NO_FRAME; // this frame has had a second lookup, and needs no third
  private long lead; // how long before a lookup is due it is begun, in nanoseconds
  private long answeredAt;
  private TableWatch.Lookup forCommit; // null unless it has come and was not taken yet
  private Last last = Last.NOTHING;
  private long stoppedAt;
  private Long patience; // with each lookup, in nanoseconds; null unless the sender stops

  Lookups(Context context, Wire wire, HeldOks held) {
    this.context = context;
    this.wire = wire;
    this.held = held;
    this.answeredAt = context.now() - CONFIRMING_PAUSE_NANOS;
  }

  boolean isAsking() {
    return pending != null;
  }

  /** Whether a frame that was found to need a lookup still waits for its answer. */
  boolean isAwaitedBy(long fsn) {
    return pending != null && approved != fsn;
  }

  /**
   * Whether a frame may rely on what is known of its table. If not, a lookup is under way.
   *
   * <p>The lookup that was made for a frame approves it, even if the answer was so slow that the
   * next lookup is already due. Otherwise a server with slow SQL would never get a frame.
   *
   * @param table null if the frame has none or several
   * @param waited whether it has waited for another slot, which is no pause of its writer
   */
  boolean isCurrent(long fsn, String table, boolean waited) {
    OptionalLong since = wire.tables().dueSince(table, wire.isQuiet() && !waited, context.now());
    if (approved == fsn && repeated != fsn && wire.tables().isStale(table, context.now())) {
      approved = NO_FRAME; // the lookup has spent its time on other work, such as creating tables
      repeated = fsn;
    }
    if (since.isEmpty() || approved == fsn) {
      askAhead(table);
      return true;
    }
    if (pending == null) {
      ask(since.getAsLong(), true, fsn);
    }
    return false;
  }

  /**
   * Begins a busy sender's next lookup so early that its answer comes when the last one expires.
   * Otherwise the frames to a distant server would pause for a round trip every second.
   */
  private void askAhead(String table) {
    if (pending == null && approved == NO_FRAME && !wire.isQuiet()) {
      long now = context.now();
      OptionalLong since = wire.tables().dueSince(table, false, now + lead);
      if (since.isPresent()) {
        ask(since.getAsLong() - now > 0 ? now : since.getAsLong(), true, NO_FRAME);
      }
    }
  }

  /**
   * Takes the answer of a lookup of the tables' identities that an earlier call has begun. Without
   * one, a lookup is under way. A replaced table never shows here, because it ends the connection.
   */
  Optional<TableWatch.Lookup> takeForCommit() {
    Optional<TableWatch.Lookup> found = Optional.ofNullable(forCommit);
    forCommit = null;
    if (found.isEmpty() && pending == null) {
      ask(context.now(), false, COMMIT);
    }
    return found;
  }

  /** Lets a frame rely on the last lookup, whatever its age. */
  void approve(long fsn) {
    approved = repeated = fsn;
  }

  /** Ends a frame's approval, because the frame has gone or has to wait for something else. */
  void expireApproval() {
    approved = NO_FRAME;
  }

  /**
   * Begins a lookup if held OKs need one.
   *
   * @param confirming whether durable acks are awaited, which a dropped table never gets
   */
  void askForOks(boolean confirming) {
    if (pending != null) {
      return;
    }
    long now = context.now();
    long next = wire.inFlight().nextFsn();
    boolean hasNext = next <= context.ring.publishedFsn();
    if (held.untilLookup() <= 0) {
      // Deciding OKs takes only each table's identity. The slower question about columns is added
      // only if frames that wait are about to need its answer.
      boolean columns = hasNext && wire.tables().dueSince(null, false, now + lead).isPresent();
      ask(columns ? now : held.lookUpSince(), columns, columns ? next : NO_FRAME);
    } else if (confirming && now - answeredAt >= CONFIRMING_PAUSE_NANOS) {
      wire.tables()
          .dueSince(null, wire.isQuiet(), now)
          .ifPresent(since -> ask(hasNext ? now : since, true, hasNext ? next : NO_FRAME));
    }
  }

  /** Begins a lookup if the rows of idle tables may have become visible. */
  void askForVisibleRows() {
    if (pending == null && wire.tables().untilVisibleRows(context.now()) <= 0) {
      pending = new Pending(false, -1, NO_FRAME, context.now());
      context.emit(new Action.LookUp(wire.tables().requestVisibleRows(context.now())));
    }
  }

  private void ask(long since, boolean columns, long approves) {
    var query = new TableWatch.Query(since, columns, wire.audit().suspects());
    pending = new Pending(true, held.newestSequence(), approves, context.now());
    context.progress.looksUp(true);
    context.emit(new Action.LookUp(wire.tables().request(query, context.now())));
  }

  /** Nanoseconds until a lookup is due. While one is under way, its answer is the next event. */
  long untilDue() {
    return pending != null
        ? Long.MAX_VALUE
        : Math.min(held.untilLookup(), wire.tables().untilVisibleRows(context.now()));
  }

  /** Takes an answer, and says what follows for the held OKs. */
  HeldOks.Decision answered(TableWatch.Answer answer, boolean ended) {
    Pending asked = pending;
    pending = null;
    answeredAt = context.now();
    context.progress.looksUp(false);
    TableWatch.Lookup found = answer.apply(context.now());
    if (!asked.decides || ended && last == Last.NOTHING) {
      return HeldOks.Decision.NONE;
    }
    approved = asked.approves;
    forCommit = approved == COMMIT ? found : null;
    lead = Math.min(2 * (context.now() - asked.askedAt), MOST_LEAD_NANOS);
    return held.decide(found, asked.heldThrough, last == Last.ACCEPT_COMPLETE);
  }

  /** See {@link Session#end}. */
  void end(boolean decides) {
    last = decides ? Last.LOOK_UP : Last.NOTHING;
  }

  /**
   * Whether the complete OKs of a connection that has ended count without a lookup. A lookup must
   * have failed or run out of time, and a sender that is discarded tries none.
   */
  boolean mayAcceptComplete() {
    return last != Last.NOTHING && (patience == null || patience > 0 || held.areStuck());
  }

  /** See {@link Session#limitPatience}. */
  void limitPatience(long nanos) {
    patience = nanos;
    stoppedAt = context.now();
  }

  /**
   * Begins the last lookup of a connection that has ended, if its held OKs need one.
   *
   * <p>The next connection waits for a lookup that is under way, because that lookup may be
   * creating a table, and its findings must not be lost. Only a sender that stops leaves one
   * behind.
   *
   * @return the nanoseconds to wait for an answer; 0 if none is awaited
   */
  long askForLastOks() {
    if (patience != null && (patience == 0 || held.isEmpty() || last == Last.NOTHING)) {
      return 0;
    }
    if (pending == null && last == Last.LOOK_UP && !held.isEmpty()) {
      last = Last.ACCEPT_COMPLETE;
      ask(context.now(), false, NO_FRAME);
    }
    if (pending == null) {
      return 0;
    }
    return patience == null
        ? Long.MAX_VALUE
        : Math.max(0, later(pending.askedAt, stoppedAt) + patience - context.now());
  }
}
