package org.questdbsf.deliver;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.SchemaMatch.Expiry;
import org.questdbsf.config.Policy;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.deliver.SendLoopContext.Frames;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.FrameRefusal.Retryability;
import org.questdbsf.reject.SenderError;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Converts each frame to its table's column types just before it is sent. The ring keeps the
 * original until the converted messages are acknowledged, so the conversion is repeated after a
 * crash. Rows that cannot be converted are dropped as a dead letter first, or halt the loop.
 *
 * <p>Rows that a TTL discards become dead letters only if they were some, or if the write has asked
 * for such. Others are sent and counted: they may have grown old while they waited, which must not
 * halt the rows behind them. Loop's thread only.
 */
final class FrameConverter {
  private static final Logger LOG = EscapingLogger.of(FrameConverter.class);
  private static final int FAULTS_REPORTED = 5;
  private static final long DEAD_LETTER_PAUSE_MILLIS = 1000;

  /**
   * The converted messages that are sent instead of a frame.
   *
   * @param halts whether it has rows that can be neither sent nor dropped
   */
  record Replacement(
      long fsn, String table, ConvertedFrame converted, List<byte[]> messages, boolean halts) {
    /** Stands for a frame that must be converted again, after a lookup. */
    static final Replacement PREMATURE = new Replacement(-1, null, null, List.of(), true);

    boolean isPremature() {
      return converted == null;
    }

    /** Whether all earlier frames must be acknowledged first. */
    boolean goesAlone() {
      return halts || messages.size() > 1;
    }
  }

  /** An encoded schema that a table accepts as it is, so its frames need no check of values. */
  private record Taken(SchemaMatch match, byte[] schema) {}

  private final SendLoopContext context;
  private final FramePeek peek = new FramePeek();
  private final Map<String, Taken> taken = new HashMap<>();

  /** The types that this connection's frames have given to new columns, by folded table name. */
  private final Map<String, Map<String, ColumnType>> added = new HashMap<>();

  private Expiry expiry = Expiry.NONE; // of the last frame, if such rows are sent
  private String expiryTable; // sending masks the frame's bytes, and the name in them

  /** The rows already dropped from each unacknowledged frame, which may be sent again. */
  private final NavigableMap<Long, BitSet> dropped = new TreeMap<>();

  FrameConverter(SendLoopContext context) {
    this.context = context;
  }

  /** Forgets the tables of the last connection. */
  void begin() {
    taken.clear();
    added.clear();
  }

  /** Returns null if the frame is to be sent as it is. The bytes must outlive the result. */
  Replacement convert(long fsn, byte[] bytes, int offset, int length, AdmittedConnection admitted) {
    expiry = Expiry.NONE;
    peek.read(bytes, offset, length);
    String table = peek.table();
    SchemaMatch match = table == null ? null : admitted.watch().match(table);
    if (match == null || peek.rows() == 0) {
      return null;
    }
    long oldest = Math.max(0, admitted.watch().oldestMicros(table));
    RetentionFloor floor = admitted.watch().floor(table);
    long now = TimeUnit.MILLISECONDS.toMicros(context.clock().epochMillis());
    boolean ages = floor != null && floor.concerns(oldest, now);
    boolean anyTime = !ages && oldest >= match.readOnly().writableFrom();
    if (anyTime && isTaken(taken.get(table), match, bytes, offset + length)) {
      return null;
    }
    StoredFrame frame =
        StoredFrame.of(bytes, offset, length, context.symbols().shipping()::utf8).orElse(null);
    if (frame == null) {
      return null; // another client's frame: the server checks it
    }
    Map<String, ColumnType> newColumns = match.newColumns(frame);
    if (!newColumns.isEmpty() && !addsAlike(fsn, table, newColumns, admitted)) {
      return Replacement.PREMATURE;
    }
    boolean refusesOld = match.isReplay() || keepsLetters(match);
    long keptFrom =
        ages && refusesOld
            ? match.expiry(frame, new BitSet(), floor, now).keptFrom()
            : RetentionFloor.NONE;
    ConvertedFrame converted = null;
    if (!match.takesAnyLike(frame) || !anyTime && !match.takesTimes(frame, keptFrom)) {
      converted = match.convert(frame, keptFrom).orElse(null);
    } else if (newColumns.values().stream().allMatch(type -> type.precision() == 0)) {
      // The schema of a frame does not show scales and dimensions.
      taken.put(
          table, new Taken(match, Arrays.copyOfRange(bytes, peek.schemaAt(), frame.dataAt())));
    }
    if (ages && !refusesOld) {
      expiryTable = table;
      expiry =
          match.expiry(frame, converted == null ? new BitSet() : converted.refused(), floor, now);
    }
    if (converted == null) {
      return null;
    }
    int cap = admitted.connection().maxBatchBytes();
    List<byte[]> messages =
        converted.messages(cap == 0 ? Math.max(length, context.sizeLimit().limit()) : cap);
    return new Replacement(
        fsn, table, converted, messages, !converted.faults().isEmpty() && !drops(match));
  }

  /**
   * Whether a frame gives new columns the types that earlier frames have. If not, the server would
   * force its values into those, so it waits until a lookup can show the columns.
   */
  private boolean addsAlike(
      long fsn, String table, Map<String, ColumnType> columns, AdmittedConnection admitted) {
    Map<String, ColumnType> before =
        added.computeIfAbsent(Names.fold(table), key -> new HashMap<>());
    if (columns.entrySet().stream()
        .allMatch(
            one -> before.getOrDefault(one.getKey(), one.getValue()).equals(one.getValue()))) {
      before.putAll(columns);
      return true;
    }
    if (fsn <= context.head()) {
      before.clear();
      taken.clear();
      admitted.watch().outdate(table);
    }
    return false;
  }

  /** Counts the rows of the last frame that a TTL discards. Call it once for each frame. */
  void countExpired() {
    if (expiry.rows() == 0) {
      return;
    }
    context.counters().rowsDropped.add(expiry.rows());
    context.counters().rowsExpired.add(expiry.rows());
    List<String> subject = List.of(context.name(), expiryTable);
    if (context.engine().warnOnce().isFirst(FrameConverter.class, subject)) {
      LOG.warn(
          "sender '{}': {} rows for table '{}' are older than its TTL allows ({}), so the server"
              + " discards them. The counter rows_dropped counts these and later ones. Filter such"
              + " rows, or raise the TTL.",
          context.name(),
          expiry.rows(),
          expiryTable,
          Instant.EPOCH.plus(expiry.keptFrom(), ChronoUnit.MICROS));
    }
  }

  /** Returns a self-contained frame with the casts that its times still lack. */
  static byte[] asLetter(byte[] bytes, AdmittedConnection admitted) {
    StoredFrame frame = StoredFrame.of(bytes, 0, bytes.length, id -> null).orElse(null);
    SchemaMatch match = frame == null ? null : admitted.watch().match(frame.table());
    if (match == null || !match.casts()) {
      return bytes;
    }
    BitSet all = new BitSet();
    all.set(0, frame.rows());
    return match.convert(frame).map(converted -> converted.original(all)).orElse(bytes);
  }

  private boolean isTaken(Taken last, SchemaMatch match, byte[] bytes, int end) {
    if (last == null || !last.match.equals(match)) {
      return false;
    }
    int to = Math.min(end, peek.schemaAt() + last.schema.length);
    return Arrays.equals(bytes, peek.schemaAt(), to, last.schema, 0, last.schema.length);
  }

  private boolean keepsLetters(SchemaMatch match) {
    return match.rules().dropsRows() && context.deadLetters() != null;
  }

  private boolean drops(SchemaMatch match) {
    return keepsLetters(match)
        || context.errorPolicy().of(Category.SCHEMA_MISMATCH, Retryability.PERMANENT)
            == Policy.DROP;
  }

  /**
   * Drops and reports the refused rows. Call it before the messages are sent.
   *
   * @throws TerminalFailure if they may not be dropped
   * @throws Disconnect if their dead letter cannot be written yet
   */
  void settleRefused(Replacement replacement, String host) throws TerminalFailure, Disconnect {
    BitSet rows = replacement.converted.refused();
    if (replacement.halts) {
      String text =
          describe(replacement, FAULTS_REPORTED)
              + ". Nothing of this frame was sent. Change the table, or keep such rows as dead"
              + " letters with on_schema_error=drop";
      throw new TerminalFailure(
          ErrorCode.TABLE_MISMATCH, error(replacement, Policy.HALT, rows, text, host), null);
    }
    dropped.headMap(context.head()).clear();
    rows.andNot(dropped.getOrDefault(replacement.fsn, new BitSet()));
    if (rows.isEmpty()) {
      return;
    }
    SenderError error =
        error(replacement, Policy.DROP, rows, describe(replacement, FAULTS_REPORTED), host);
    String keptIn = context.deadLetters() == null ? null : store(replacement, rows, error);
    dropped.computeIfAbsent(replacement.fsn, fsn -> new BitSet()).or(rows);
    context.counters().rowsDropped.add(rows.cardinality());
    context.inbox().offer(error.withDeadLetter(keptIn));
  }

  private String store(Replacement replacement, BitSet rows, SenderError error)
      throws Disconnect, TerminalFailure {
    byte[] letter = replacement.converted.original(rows);
    try {
      SenderError whole = error.withMessage(describe(replacement, Integer.MAX_VALUE));
      return context.deadLetters().store(context.name(), replacement.fsn, letter, whole);
    } catch (DeadLetterSink.Full e) {
      String text = e.getMessage() + "; last error: " + error.message();
      throw new TerminalFailure(
          ErrorCode.VALUE_INVALID,
          error(replacement, Policy.HALT, rows, text, error.endpoint()),
          null);
    } catch (IOException | RuntimeException e) { // third-party file systems throw both
      String why = error.message() + "; not dropped, because the dead letter write failed: " + e;
      context.progress().refusing(why, error.endpoint());
      throw new Disconnect(Disconnect.Kind.FRAME, why, DEAD_LETTER_PAUSE_MILLIS);
    }
  }

  private SenderError error(Replacement of, Policy policy, BitSet rows, String text, String host) {
    Frames frames = new Frames(of.fsn, of.fsn, of.table, rows.cardinality());
    return context.error(Category.SCHEMA_MISMATCH, policy, frames, text, host);
  }

  private static String describe(Replacement replacement, int most) {
    ConvertedFrame converted = replacement.converted;
    return "table '%s' cannot take %s of the rows of frame %s: %s"
        .formatted(
            replacement.table,
            converted.refused().cardinality(),
            replacement.fsn,
            converted.faults().stream()
                .limit(most)
                .map(fault -> "row " + (fault.row() + 1) + ", " + SchemaMatch.describe(fault))
                .collect(Collectors.joining("; ")));
  }
}
