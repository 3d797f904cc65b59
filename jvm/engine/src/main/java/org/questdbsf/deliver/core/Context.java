package org.questdbsf.deliver.core;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.ErrorPolicy;
import org.questdbsf.reject.SenderError;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.replay.Transaction;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.TerminalFailure;

/** What all parts of one machine share: its ring and reports, the time, and the step's actions. */
final class Context {
  /** The frames that an error is about; see {@link SenderError}. */
  record Frames(long from, long to, String table, int rows) {}

  final MachineParts parts;
  final SegmentRing ring;
  final ReplayPlan plan;
  final SenderConfig config;
  final SenderCounters counters;
  final DeliveryProgress progress;
  final ErrorPolicy errorPolicy;
  private final List<Action> actions = new ArrayList<>();
  private long now;
  private Instant wall;

  Context(MachineParts parts, long now) {
    this.parts = parts;
    this.ring = parts.ring();
    this.plan = parts.plan();
    this.config = parts.config();
    this.counters = parts.counters();
    this.progress = parts.progress();
    this.errorPolicy = new ErrorPolicy(config, parts.defaults(), parts.keepsLetters());
    this.now = now;
  }

  /** Begins a step, and returns the list that will hold its actions. */
  List<Action> beginStep(long nanos, Instant wallTime) {
    now = nanos;
    wall = wallTime;
    actions.clear();
    return actions;
  }

  void emit(Action action) {
    actions.add(action);
  }

  @SuppressWarnings("ReferenceEquality") // buffers are equal if their contents are
  boolean wasLastEmitted(Action action) {
    return !actions.isEmpty() && actions.get(actions.size() - 1) == action;
  }

  /** The time of this step, in clock nanoseconds. */
  long now() {
    return now;
  }

  /** The time of this step by the wall clock. */
  Instant wall() {
    return wall;
  }

  /** The FSN of the first unacknowledged frame. */
  long head() {
    return ring.ackedFsn() + 1;
  }

  /** Whether a frame belongs to a {@link Transaction}. */
  boolean isInTransaction(long fsn) {
    Transaction newest = parts.transaction().get();
    return newest != null && newest.contains(fsn);
  }

  /** Whether earlier frames can still be acknowledged without this one. */
  boolean followsOthers(long fsn) {
    return fsn > head() && !isInTransaction(fsn);
  }

  /** Copies and inspects a published, unacknowledged frame. */
  FramePeek peek(long fsn) {
    byte[] frame = new byte[ring.frameLength(fsn)];
    ring.copyFrame(fsn, frame, 0);
    return FramePeek.at(frame, 0, frame.length);
  }

  /** Whether a wait that began at this time has used up {@code reconnect_max_duration_millis}. */
  boolean isOverBudget(long since) {
    long budget = config.reconnectMaxDurationMillis();
    return budget > 0 && now - since >= TimeUnit.MILLISECONDS.toNanos(budget);
  }

  /** Hands an error to the user's handler. */
  void report(SenderError error) {
    parts.errors().onError(error);
  }

  /** Creates an error about a server's reply. */
  SenderError error(
      Category category,
      Policy policy,
      int status,
      long sequence,
      Frames frames,
      String message,
      String host) {
    return new SenderError(
        category,
        policy,
        status,
        sequence,
        frames.from(),
        frames.to(),
        frames.table(),
        frames.rows(),
        message,
        host,
        wall,
        null);
  }

  /** Creates a client-side error. */
  SenderError error(Category category, Policy policy, Frames frames, String message, String host) {
    return error(category, policy, -1, -1, frames, message, host);
  }

  /** Creates a client-side terminal failure that covers all unacknowledged frames. */
  TerminalFailure failure(
      ErrorCode code, Category category, String message, String host, Throwable cause) {
    Frames frames = new Frames(head(), ring.publishedFsn(), null, 0);
    return new TerminalFailure(code, error(category, Policy.HALT, frames, message, host), cause);
  }

  /** Creates the terminal failure for a permanent denial of admission. */
  TerminalFailure admissionDenied(AdmissionDenied denied, String host) {
    ErrorCode code = denied.error().code();
    Category category =
        switch (code) {
          case TABLE_MISSING -> Category.TABLE_MISSING;
          case TABLE_MISMATCH -> Category.SCHEMA_MISMATCH;
          default -> Category.PROTOCOL_VIOLATION;
        };
    Frames frames = new Frames(head(), ring.publishedFsn(), denied.table(), 0);
    SenderError error = error(category, Policy.HALT, frames, denied.error().getMessage(), host);
    return new TerminalFailure(code, error, denied.error());
  }
}
