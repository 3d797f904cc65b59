package org.questdbsf.spark.json;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.message.FieldFault;
import org.questdbsf.message.MessageIds;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.message.MessageParser;
import org.questdbsf.message.PathStep;
import org.questdbsf.message.Sighting;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.MessageColumn;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.SparkType;

/** Turns the rows of one task into rows of their {@link FlatSchema}. Not thread-safe. */
public final class MessageRows {
  private final StructField[] frame;
  private final StructField[] columns;
  private final int ordinal;
  private final int fields;
  private final boolean binary;
  private final String table;
  private final MessageLayout layout;
  private final int[] slots; // of the layout's columns, in a row of the flat schema
  private final int[] others;
  private final UnaryOperator<InternalRow> flatten;
  private final ConversionRules rules;
  private final MessageParser parser;
  private int time = -1; // the designated timestamp's place in the layout, if the message has it
  private List<Object[]> rows = List.of();
  private InternalRow rest;
  private long count;
  private LaneSettings settings; // null unless a task writes the rows
  private List<String> seenKeys; // those for which the next field was made
  private RepeatedKeys repeated; // null if no rows of a message can replace each other
  private boolean compared; // whether that has seen the last message
  private int idColumn = -1; // unless the rows of a message derive their ids from the first
  private UUID firstId;
  private byte[] lastMessage;
  private Set<String> lateKeys = Set.of();

  /** By the keys that a task has found in a table, the parsers that require them. */
  private final Map<Set<String>, MessageParser> keyedParsers = new HashMap<>();

  /**
   * Prepares the readers.
   *
   * @param flat must have a message
   * @param options as {@link FlatSchema#options} gives them
   * @param zone of times without an offset
   */
  public MessageRows(FlatSchema flat, SfOptions options, ZoneId zone) {
    this(flat, options, zone, Set.of());
  }

  /** Prepares the readers of a task, which also apply the rules for deduplication keys. */
  public MessageRows(FlatSchema flat, LaneSettings ofTask) {
    this(flat, ofTask.options(), ofTask.recorded().session(), required(ofTask, ofTask.knownKeys()));
    settings = ofTask;
  }

  private MessageRows(FlatSchema flat, SfOptions options, ZoneId zone, Set<String> keys) {
    MessageColumn message = flat.message().orElseThrow();
    this.frame = message.frame().fields();
    this.columns = flat.schema().fields();
    this.ordinal = message.ordinal();
    this.fields = message.fields().fields().length;
    this.binary = SparkType.of(message.column().dataType()) == SparkType.BINARY;
    this.table = options.text(SfOption.TABLE).orElse(null);
    this.flatten = flat.rows();
    this.layout = flat.layout(zone).withKeys(keys);
    this.slots = IntStream.range(0, columns.length).filter(flat::isInMessage).toArray();
    this.others = IntStream.range(0, columns.length).filter(i -> !flat.isInMessage(i)).toArray();
    String timestamp = options.text(SfOption.TIMESTAMP).map(Names::fold).orElse(null);
    for (int i = 0; i < slots.length; i++) {
      time = Names.fold(columns[slots[i]].name()).equals(timestamp) ? i : time;
    }
    this.rules = SenderSettings.rules(options);
    this.parser = parser(layout);
  }

  private MessageParser parser(MessageLayout of) {
    Instant now = EngineContext.shared().clock().now();
    return new MessageParser(of, slots, columns.length, rules, new SparkValues(), now);
  }

  /** The designated timestamp has an error of its own. */
  private static Set<String> required(LaneSettings settings, Collection<String> given) {
    SfOptions options = settings.options();
    Set<String> keys =
        given.stream().map(Names::fold).collect(Collectors.toCollection(HashSet::new));
    options.text(SfOption.TIMESTAMP).map(Names::fold).ifPresent(keys::remove);
    return options.allowed().lifts(ErrorCode.NULL_DEDUP_KEY) ? Set.of() : keys;
  }

  /** Takes a column of the flat schema as the id of each message's first row. */
  public void deriveIds(int column) {
    idColumn = splits() ? column : -1;
  }

  /**
   * Rejects the last message if its rows would replace each other. That fails the task, because a
   * replay from the dead-letter queue could not store them all either.
   *
   * @param seen the keys of the last row's table, which the driver may not know; or empty
   * @throws SfException ROWS_MERGED
   */
  public void requireDistinctKeys(List<String> seen) {
    List<String> ofTable = settings.plan().tableOrdinal() < 0 ? seen : List.of();
    if (!ofTable.equals(seenKeys)) {
      seenKeys = ofTable;
      repeated = idColumn < 0 && settings.tasksCompareKeys() ? repeatedKeys() : null;
      compared = false;
    }
    if (repeated != null && !compared) {
      repeated.check(rows);
      compared = true;
    }
  }

  /** Null unless the table has keys, and none of them is the position. */
  private RepeatedKeys repeatedKeys() {
    Set<String> keys = new TreeSet<>(settings.knownKeys());
    seenKeys.stream().map(Names::fold).forEach(keys::add);
    if (settings.isStaged() && keys.contains(Names.ROW_ID)) {
      return null; // each row may get an ID of its own
    }
    int[] ofKeys =
        IntStream.range(0, slots.length)
            .filter(i ->
                i == time
                    || slots[i] == settings.plan().tableOrdinal()
                    || keys.contains(Names.fold(columns[slots[i]].name())))
            .toArray();
    boolean cuts =
        time >= 0
            && table != null
            && rules.cutsTimes()
            && settings.plan().designated().target().type() == QwpType.TIMESTAMP;
    if (!keys.isEmpty()
        && IntStream.of(ofKeys).allMatch(i -> layout.columns().get(i).path() != null)) {
      int[] places = IntStream.of(ofKeys).map(i -> slots[i]).toArray();
      return new RepeatedKeys(
          settings.options().target(), keys, places, time < 0 ? -1 : slots[time], cuts);
    }
    return null;
  }

  /**
   * Copies a row's message for {@link #parse(InternalRow, byte[])}. Returns null if the message is
   * skipped: null, which is how Kafka marks a deleted key, or blank.
   */
  public byte[] unlessTombstone(InternalRow row) {
    byte[] message = isNull(row) ? null : message(row);
    return message == null || MessageParser.isBlank(message) ? null : message;
  }

  public boolean isNull(InternalRow row) {
    return row.isNullAt(ordinal);
  }

  /** Whether a message can have any number of rows. */
  public boolean splits() {
    return layout.rows() != null;
  }

  /**
   * Parses a row's message, and returns the number of its rows.
   *
   * @throws RowFault if the message is malformed
   */
  public int parse(InternalRow row) {
    return parse(row, message(row));
  }

  /** As {@link #parse(InternalRow)}, with the row's message, which need not be copied again. */
  public int parse(InternalRow row, byte[] message) {
    lastMessage = message;
    lateKeys = Set.of();
    try {
      rows = parser.parse(message);
    } catch (SfException e) {
      throw fault(frame[ordinal].name(), "column '" + frame[ordinal].name() + "'", e.fault());
    }
    rest = others.length == 0 ? null : unparsed(row);
    if (idColumn >= 0 && rows.size() > 1) {
      firstId = UUID.fromString(rest.getUTF8String(idColumn).toString());
    }
    count += rows.size();
    compared = false;
    return rows.size();
  }

  /**
   * A row of the last message, with the frame's other columns. It is valid as long as the row that
   * was parsed, and until the next is.
   *
   * @throws RowFault if a value does not fit its declared type
   */
  public InternalRow row(int position) {
    Object[] values = rows.get(position);
    if (parser.mayHaveFaults()) {
      throwFirstFault(values);
    }
    if (time >= 0 && values[slots[time]] == null) {
      String instead = Sighting.instead(parser.keysInsteadOf(time));
      RowFault fault =
          fault(
              columns[slots[time]].name(),
              "field '" + PathStep.text(layout.columns().get(time).path()) + "'",
              "it is missing or null in the message, but it is the designated timestamp" + instead);
      // A key of another name is a mistake of the job, which a dead-letter queue would only hide.
      throw instead.isEmpty() ? fault.ofMissingTime() : fault;
    }
    for (int other : others) {
      values[other] = rest.isNullAt(other) ? null : rest.get(other, columns[other].dataType());
    }
    if (idColumn >= 0 && position > 0) {
      values[idColumn] = UTF8String.fromString(MessageIds.ofRow(firstId, position));
    }
    return new GenericInternalRow(values);
  }

  private void throwFirstFault(Object[] values) {
    for (int slot : slots) {
      if (values[slot] instanceof FieldFault fault) {
        String advice =
            fault.code() == ErrorCode.NULL_DEDUP_KEY
                ? ". To store such rows, of which those with equal timestamps replace each other,"
                    + " set allow=NULL_DEDUP_KEY"
                : "";
        throw fault(
            fault.code(),
            columns[slot].name(),
            "field '" + fault.field() + "'",
            fault.fault() + advice);
      }
    }
  }

  /** Whether a field of a row of the last message is null or absent. */
  public boolean hasNullField(int position) {
    for (int slot : slots) {
      if (rows.get(position)[slot] == null) {
        return true;
      }
    }
    return false;
  }

  /**
   * Applies keys that were not known when the task began. Only the message tells an absent field
   * from a null, so it is parsed again if a key has no value.
   *
   * @throws RowFault NULL_DEDUP_KEY
   */
  public void requireKeys(int position, List<String> ofTable) {
    Set<String> keys = required(settings, ofTable);
    Object[] values = rows.get(position);
    if (IntStream.of(slots)
        .anyMatch(at -> values[at] == null && keys.contains(Names.fold(columns[at].name())))) {
      MessageLayout keyed = layout.withKeys(keys);
      lateKeys = keyed.keys();
      MessageParser strict = keyedParsers.computeIfAbsent(lateKeys, any -> parser(keyed));
      throwFirstFault(strict.parse(lastMessage).get(position));
    }
  }

  /** The keys of {@link #requireKeys} that the last message was checked for. */
  Set<String> lateKeys() {
    return lateKeys;
  }

  private RowFault fault(String column, String place, String fault) {
    return fault(ErrorCode.VALUE_INVALID, column, place, fault);
  }

  private RowFault fault(ErrorCode code, String column, String place, String fault) {
    return RowFault.inTable(code, table, column, place + ": " + fault, null, null);
  }

  String keysDigest(List<Integer> refused) {
    return parser.keysDigest(refused);
  }

  byte[] message(InternalRow row) {
    return binary ? row.getBinary(ordinal) : row.getUTF8String(ordinal).getBytes();
  }

  /** A row of the flat schema, with null in each field of the message. */
  InternalRow unparsed(InternalRow row) {
    Object[] values = new Object[frame.length - 1 + fields];
    for (int i = 0; i < frame.length; i++) {
      if (i != ordinal && !row.isNullAt(i)) {
        values[i < ordinal ? i : i - 1 + fields] = row.get(i, frame[i].dataType());
      }
    }
    return flatten.apply(new GenericInternalRow(values));
  }

  /**
   * Excludes rows of the last message from {@link #seen}, because they were not stored.
   *
   * @param positions ascending
   */
  public void reject(List<Integer> positions) {
    parser.reject(positions);
    count -= positions.size();
  }

  /** What the stored rows so far have shown. */
  public FieldWatch.Seen seen() {
    return new FieldWatch.Seen(count, parser.sightings(), parser.unreadKeys());
  }

  /** Prepares the dead letters of these rows. */
  public MessageLetters letters() {
    StructType kept = new StructType();
    for (int i : others) {
      kept =
          kept.add(
              i == idColumn ? MessageIds.LETTER_KEY : columns[i].name(), columns[i].dataType());
    }
    return new MessageLetters(this, layout, frame[ordinal].name(), others, kept);
  }
}
