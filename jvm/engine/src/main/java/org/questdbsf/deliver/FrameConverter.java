package org.questdbsf.deliver;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.questdbsf.config.Policy;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.deliver.SendLoopContext.Frames;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.Refusal.Retryability;
import org.questdbsf.reject.SenderError;
import org.questdbsf.status.TerminalFailure;
import org.questdbsf.table.SchemaMatch;

/**
 * Converts each frame to its table's column types just before it is sent. The ring keeps the
 * original until the converted messages are acknowledged, so the conversion is repeated after a
 * crash. Rows that cannot be converted are dropped as a dead letter first, or halt the loop. Loop's
 * thread only.
 */
final class FrameConverter {
  private static final int FAULTS_REPORTED = 5;
  private static final long DEAD_LETTER_PAUSE_MILLIS = 1000;

  /**
   * The converted messages that are sent instead of a frame.
   *
   * @param halts whether it has rows that can be neither sent nor dropped
   */
  record Replacement(
      long fsn, String table, ConvertedFrame converted, List<byte[]> messages, boolean halts) {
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

  /** The rows already dropped from each unacknowledged frame, which may be sent again. */
  private final NavigableMap<Long, BitSet> dropped = new TreeMap<>();

  FrameConverter(SendLoopContext context) {
    this.context = context;
  }

  /** Forgets the tables of the last connection. */
  void begin() {
    taken.clear();
  }

  /** Returns null if the frame is to be sent as it is. The bytes must outlive the result. */
  Replacement convert(long fsn, byte[] bytes, int offset, int length, AdmittedConnection admitted) {
    peek.read(bytes, offset, length);
    String table = peek.table();
    SchemaMatch match = table == null ? null : admitted.watch().match(table);
    if (match == null || peek.rows() == 0) {
      return null;
    }
    boolean writable =
        Math.max(0, admitted.watch().oldestMicros(table)) >= match.readOnly().writableFrom();
    if (writable && isTaken(taken.get(table), match, bytes, offset + length)) {
      return null;
    }
    StoredFrame frame =
        StoredFrame.of(bytes, offset, length, context.symbols().shipping()::utf8).orElse(null);
    if (frame == null) {
      return null; // another client's frame: the server checks it
    }
    if (match.takesAnyLike(frame) && (writable || match.takesTimes(frame))) {
      taken.put(
          table, new Taken(match, Arrays.copyOfRange(bytes, peek.schemaAt(), frame.dataAt())));
      return null;
    }
    ConvertedFrame converted = match.convert(frame).orElse(null);
    if (converted == null) {
      return null;
    }
    int cap = admitted.connection().maxBatchBytes();
    List<byte[]> messages =
        converted.messages(cap == 0 ? Math.max(length, context.sizeLimit().limit()) : cap);
    return new Replacement(
        fsn, table, converted, messages, !converted.faults().isEmpty() && !drops(match));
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

  private boolean drops(SchemaMatch match) {
    return (match.rules().dropsRows() && context.deadLetters() != null)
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
