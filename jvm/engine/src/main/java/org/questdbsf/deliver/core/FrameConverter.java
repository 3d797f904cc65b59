package org.questdbsf.deliver.core;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.admission.DiscardedTimes.Expiry;
import org.questdbsf.admission.FaultText;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TooOld;
import org.questdbsf.config.Policy;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.deliver.core.Context.Frames;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.FrameRefusal.Retryability;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Converts each frame to its table's column types just before it is sent. The ring keeps the
 * original until the converted messages are acknowledged, so the conversion is repeated after a
 * crash. Rows that cannot be converted are dropped as a dead letter first, or halt the loop.
 *
 * <p>Rows that a TTL discards become dead letters only if they are replayed dead letters, or if the
 * write has asked for such. Others are sent and counted: they may have grown old while they waited,
 * which must not halt the rows behind them.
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
    /** Stands for a frame that gives a new column another type than an earlier frame has. */
    static final Replacement PREMATURE = new Replacement(-1, null, null, List.of(), true);

    boolean isPremature() {
      return converted == null;
    }

    /** Whether the table's TTL is the only fault that was recorded for the refused rows. */
    boolean isOnlyTooOld() {
      List<ConvertedFrame.Fault> faults = converted.faults();
      return faults.size() == 1 && faults.get(0).error() instanceof TooOld;
    }
  }

  /** An encoded schema that a table accepts as it is, so its frames need no check of values. */
  private record Taken(SchemaMatch match, byte[] schema) {}

  private final Context context;
  private final Link link;
  private final TableWatch tables;
  private final FrameHistory history;
  private final FramePeek peek = new FramePeek();
  private final Map<String, Taken> taken = new HashMap<>();

  private Expiry expiry = Expiry.NONE; // of the last frame, if such rows are sent
  private String expiryTable;
  private long unsaved = -1; // its dead letter could not be written, so it waits to be the head

  FrameConverter(Context context, Wire wire, FrameHistory history) {
    this.context = context;
    this.link = wire.link();
    this.tables = wire.tables();
    this.history = history;
  }

  /** Returns null if the frame is to be sent as it is. The bytes must outlive the result. */
  Replacement convert(long fsn, byte[] bytes, int offset, int length) throws Disconnect {
    expiry = Expiry.NONE;
    peek.read(bytes, offset, length);
    String table = peek.table();
    SchemaMatch match = table == null ? null : tables.match(table);
    if (link.isTooLarge(length)) {
      return withoutLargeRow(fsn, bytes, offset, length, match);
    }
    if (match == null || peek.rows() == 0) {
      return null;
    }
    long oldest = Math.max(0, tables.oldestMicros(table));
    RetentionFloor floor = tables.floor(table);
    long now = TimeUnit.MILLISECONDS.toMicros(context.wall().toEpochMilli());
    boolean ages = floor != null && floor.concerns(oldest, now);
    boolean anyTime = !ages && match.times().takesAllFrom(oldest);
    if (anyTime && isTaken(taken.get(table), match, bytes, offset + length)) {
      return null;
    }
    StoredFrame frame =
        StoredFrame.of(bytes, offset, length, context.parts.symbols().shipping()::utf8)
            .orElse(null);
    if (frame == null) {
      return null; // another client's frame: the server checks it
    }
    Map<String, ColumnType> newColumns = match.newColumns(frame);
    if (!newColumns.isEmpty() && !tables.mayAdd(table, newColumns, !context.followsOthers(fsn))) {
      taken.clear();
      return Replacement.PREMATURE;
    }
    boolean refusesOld = match.isReplay() || keepsLetters(match);
    long keptFrom =
        ages && refusesOld
            ? match.times().expiry(frame, new BitSet(), floor, now).keptFrom()
            : RetentionFloor.NONE;
    if (ages && refusesOld && floor.isDeferred()) {
      // A row that may be staged must not count as dropped too, or it could hide a lost row.
      keptFrom = history.pinFloor(fsn, keptFrom);
    }
    ConvertedFrame converted = null;
    if (!match.takesAnyLike(frame) || !anyTime && !match.times().takesTimes(frame, keptFrom)) {
      converted = match.convert(frame, keptFrom).orElse(null);
    } else if (newColumns.values().stream().allMatch(type -> type.precision() == 0)) {
      // The schema of a frame does not show scales and dimensions.
      taken.put(
          table, new Taken(match, Arrays.copyOfRange(bytes, peek.schemaAt(), frame.dataAt())));
    }
    if (ages && !refusesOld) {
      expiryTable = table;
      expiry =
          match
              .times()
              .expiry(frame, converted == null ? new BitSet() : converted.refused(), floor, now);
    }
    if (!newColumns.isEmpty()
        && (converted == null || converted.refused().cardinality() < frame.rows())) {
      tables.adds(table, newColumns, fsn);
    }
    if (converted == null) {
      return null;
    }
    int cap = link.cap();
    List<byte[]> messages =
        converted.messages(
            cap == 0 ? Math.max(length, context.parts.frameLimit().getAsInt()) : cap);
    return new Replacement(
        fsn, table, converted, messages, !converted.faults().isEmpty() && !drops(match));
  }

  /**
   * Refuses a row that was stored before any cap was known, and is too large.
   *
   * @throws Disconnect for any other large frame, which waits for a host with a higher cap
   */
  private Replacement withoutLargeRow(
      long fsn, byte[] bytes, int offset, int length, SchemaMatch match) throws Disconnect {
    StoredFrame frame =
        StoredFrame.of(bytes, offset, length, context.parts.symbols().shipping()::utf8)
            .orElse(null);
    if (frame == null
        || frame.rows() != 1
        || link.isTooLarge((long) MessageHeader.SIZE + frame.dictionarySection().length)) {
      throw Disconnect.of(Disconnect.Kind.CAP, link.describeTooLarge(length));
    }
    String fault =
        "it takes %s bytes, and the server's cap is %s (http.recv.buffer.size)"
            .formatted(length, link.cap());
    ConvertedFrame refused =
        ConvertedFrame.refusing(frame, null, new SfException(ErrorCode.FRAME_TOO_LARGE, fault));
    return new Replacement(
        fsn, frame.table(), refused, refused.messages(link.cap()), !drops(match));
  }

  private boolean isTooLarge(Replacement replacement) {
    return link.isTooLarge(context.ring.frameLength(replacement.fsn));
  }

  /** Whether a frame must wait until all earlier ones are acknowledged. */
  boolean goesAlone(Replacement replacement) {
    return replacement.halts || replacement.messages.size() > 1 || replacement.fsn == unsaved;
  }

  /** Counts the rows of the last frame that a TTL discards. Call it once for each frame. */
  void countExpired() {
    if (expiry.rows() == 0) {
      return;
    }
    context.counters.rowsDropped.add(expiry.rows());
    context.counters.rowsExpired.add(expiry.rows());
    List<String> subject = List.of(context.parts.name(), expiryTable);
    if (context.parts.warnOnce().isFirst(FrameConverter.class, subject)) {
      WarningLog.warn(
          LOG,
          WarningCode.ROWS_EXPIRED,
          "sender '{}': {} rows for table '{}' are older than its TTL allows ({}), so the server"
              + " discards them. The counter rows_dropped counts these and later ones. Filter such"
              + " rows, or raise the TTL. {}.",
          context.parts.name(),
          expiry.rows(),
          StandIns.shown(expiryTable),
          Instant.EPOCH.plus(expiry.keptFrom(), ChronoUnit.MICROS),
          TableDescription.Ttl.COPY_VIEWS_FIRST);
    }
  }

  /** Returns a self-contained frame with the casts that its times still lack. */
  byte[] asLetter(byte[] bytes) {
    StoredFrame frame = StoredFrame.of(bytes, 0, bytes.length, id -> null).orElse(null);
    SchemaMatch match = frame == null ? null : tables.match(frame.table());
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
    return match != null && match.rules().dropsRows() && context.parts.keepsLetters();
  }

  private boolean drops(SchemaMatch match) {
    return keepsLetters(match)
        || context.errorPolicy.of(Category.SCHEMA_MISMATCH, Retryability.PERMANENT) == Policy.DROP;
  }

  /**
   * Drops and reports the refused rows. The others may be sent unless this throws.
   *
   * @throws TerminalFailure if they may not be dropped
   * @throws Letters if their dead letter must be written first; the frame is then converted again
   */
  void dropRefusedRows(Replacement replacement) throws TerminalFailure, Letters {
    BitSet rows = replacement.converted.refused();
    if (replacement.halts) {
      boolean large = isTooLarge(replacement);
      String text =
          describe(replacement)
              + ". Nothing of this frame was sent. "
              + (large ? "Raise that setting" : "Change the table")
              + ", or keep such rows as dead"
              + " letters with on_schema_error=drop"
              + (context.parts.keepsLetters()
                  ? ""
                  : " and a place for them, which is sf_dir for a Sender and dead_letter_dir in"
                      + " Spark");
      throw new TerminalFailure(
          large ? ErrorCode.FRAME_TOO_LARGE : ErrorCode.TABLE_MISMATCH,
          error(replacement, Policy.HALT, rows, text),
          null);
    }
    rows.andNot(history.droppedRows(replacement.fsn));
    if (rows.isEmpty()) {
      return;
    }
    SenderError error = error(replacement, Policy.DROP, rows, describe(replacement));
    if (context.parts.keepsLetters()) {
      throw letter(replacement, rows, error);
    }
    dropped(replacement, rows, error);
  }

  private void dropped(Replacement replacement, BitSet rows, SenderError error) {
    history.droppedRows(replacement.fsn).or(rows);
    boolean expired = replacement.isOnlyTooOld();
    if (expired) {
      context.counters.lettersExpired.add(rows.cardinality());
    }
    context.counters.rowsDropped.add(rows.cardinality());
    if (expired) {
      context.parts.errors().onExpiredRows(error);
    } else {
      context.report(error);
    }
  }

  private Letters letter(Replacement replacement, BitSet rows, SenderError error) {
    byte[] original = replacement.converted.original(rows);
    byte[] bytes = isTooLarge(replacement) ? asLetter(original) : original;
    SenderError whole =
        error.withMessage(describe(replacement, Integer.MAX_VALUE, FaultText::describe));
    long fsn = replacement.fsn;
    return new Letters(new Action.SaveLetters(fsn, fsn, same -> bytes, whole)) {
      private static final long serialVersionUID = 1L;

      @Override
      void saved(String keptIn) {
        dropped(replacement, rows, error.withDeadLetter(keptIn));
      }

      @Override
      void failed(Exception cause) throws Disconnect, TerminalFailure {
        if (context.followsOthers(fsn)) {
          unsaved = fsn; // ending the connection now would send the frames in flight again
          return;
        }
        if (cause instanceof DeadLetterSink.Full) {
          String text = cause.getMessage() + "; last error: " + error.message();
          throw new TerminalFailure(
              ErrorCode.VALUE_INVALID, error(replacement, Policy.HALT, rows, text), null);
        }
        String why = notDropped(error, cause);
        context.progress.refusing(why, link.host());
        throw new Disconnect(Disconnect.Kind.FRAME, why, DEAD_LETTER_PAUSE_MILLIS);
      }
    };
  }

  private SenderError error(Replacement of, Policy policy, BitSet rows, String text) {
    Frames frames = new Frames(of.fsn, of.fsn, of.table, rows.cardinality());
    return context.error(Category.SCHEMA_MISMATCH, policy, frames, text, link.host());
  }

  /** For an error. A letter's reason lists all faults instead, and no cure, which may get stale. */
  private static String describe(Replacement of) {
    return describe(of, FAULTS_REPORTED, fault -> FaultText.withCure(of.table, fault));
  }

  private static String describe(
      Replacement replacement, int most, Function<ConvertedFrame.Fault, String> text) {
    ConvertedFrame converted = replacement.converted;
    return "table '%s' cannot take %s of the rows of frame %s: %s"
        .formatted(
            StandIns.shown(replacement.table),
            converted.refused().cardinality(),
            replacement.fsn,
            converted.faults().stream()
                .limit(most)
                .map(fault -> "row " + (fault.row() + 1) + ", " + text.apply(fault))
                .collect(Collectors.joining("; ")));
  }
}
