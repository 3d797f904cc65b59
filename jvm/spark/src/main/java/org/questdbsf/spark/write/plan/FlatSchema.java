package org.questdbsf.spark.write.plan;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.Metadata;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.TimestampType;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.SafeMaximum;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.message.PathStep;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.MessageOptions;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * A frame's columns as QuestDB gets them, after {@code json_column}, {@code unsupported=flatten},
 * {@code column_names=clean} and a nested {@code timestamp}. Plans, encoders and dead letters see
 * only these. The options that {@link #options} returns give the same columns again, which is how a
 * task finds them.
 *
 * <p>Cleaning changes only refused names. It replaces each run of refused characters and spaces
 * with an underscore, removes them at either end, and shortens a name that is too long. If {@code
 * timestamp} names a field, its struct is flattened unless {@code unsupported} is {@code skip} or
 * {@code json}.
 */
public final class FlatSchema {
  private static final String ALONE = "^(%s)$";
  private static final String IN_LIST = "(?:^|,)\\s*(%s)(?=\\s*(?:,|$))";
  private static final String IN_PAIRS = "(?:^|,)\\s*[`\"]?(%s)(?=[`\"\\s])";

  /** The options that name columns, each with the pattern that finds the names in its value. */
  private static final Map<SfOption, String> NAMING =
      Map.of(
          SfOption.PARTITION_COLUMNS,
          IN_LIST,
          SfOption.TIMESTAMP,
          ALONE,
          SfOption.TABLE_COLUMN,
          ALONE,
          SfOption.VERSION_COLUMN,
          ALONE,
          SfOption.SYMBOLS,
          IN_LIST,
          SfOption.DECIMALS_DOUBLE,
          IN_LIST,
          SfOption.DEDUP_KEYS,
          IN_LIST,
          SfOption.UPDATE_KEYS,
          IN_LIST,
          SfOption.TIMESTAMP_UNITS,
          IN_PAIRS,
          SfOption.COLUMN_TYPES,
          IN_PAIRS);

  /**
   * A column or a field of a struct.
   *
   * @param parent the struct that holds it, or null for a column of the frame
   */
  private record Source(Source parent, int ordinal, StructField field) {
    String path(String separator) {
      return parent == null ? field.name() : parent.path(separator) + separator + field.name();
    }

    /** Its fields at any depth that are not structs themselves; itself if it has no fields. */
    Stream<Source> leaves() {
      return field.dataType() instanceof StructType struct && struct.fields().length > 0
          ? fieldsOf(this, struct).flatMap(Source::leaves)
          : Stream.of(this);
    }

    /** Every field of a null struct is null. */
    Object read(InternalRow row) {
      InternalRow holder = parent == null ? row : (InternalRow) parent.read(row);
      if (holder == null || holder.isNullAt(ordinal)) {
        return null;
      }
      // exactly_once reads each time three times, and a binary row's get() searches the types.
      if (holder instanceof UnsafeRow && field.dataType() instanceof TimestampType) {
        return holder.getLong(ordinal);
      }
      return holder.get(ordinal, field.dataType());
    }
  }

  private final SfOptions given;
  private final Optional<MessageColumn> message;
  private final List<Source> columns = new ArrayList<>();

  /**
   * Lays the columns out.
   *
   * @throws SfException NAME_INVALID if two columns would have the same name
   */
  public FlatSchema(SfOptions options, StructType frame) {
    this.given = options;
    this.message = MessageColumn.of(options, frame);
    StructType whole = options.on(SfOption.EXACTLY_ONCE) ? withRowId(frame) : frame;
    List<Source> top = fieldsOf(null, message.map(MessageColumn::expanded).orElse(whole)).toList();
    Source time = nestedTimestamp(top);
    boolean flatten = options.is(SfOption.UNSUPPORTED, "flatten");
    for (Source column : top) {
      boolean holdsTime = time != null && column.leaves().anyMatch(time::equals);
      if (flatten || holdsTime && options.is(SfOption.UNSUPPORTED, "error")) {
        column.leaves().forEach(columns::add);
      } else {
        columns.add(column);
        if (holdsTime) {
          columns.add(time); // the struct itself is skipped or written as JSON
        }
      }
    }
    refuseCollisions(columns);
    if (message.isPresent()) {
      layout(ZoneOffset.UTC); // refuses wrong paths and formats at once
    }
  }

  /**
   * Returns a frame with the column that {@code exactly_once} adds to each row.
   *
   * @throws SfException CONFIG_CONFLICT if it has that column
   */
  public static StructType withRowId(StructType frame) {
    if (Stream.of(frame.fieldNames()).map(Names::fold).anyMatch(TableSpec.ROW_ID::equals)) {
      throw OptionRules.conflict(
          ("the rows have a column %s, which exactly_once=on would add. Drop it, or keep it as the"
                  + " key with dedup_keys=%1$s in place of exactly_once.")
              .formatted(TableSpec.ROW_ID));
    }
    Metadata type = new MetadataBuilder().putString(TypeChoice.TYPE_METADATA, "UUID").build();
    return frame.add(TableSpec.ROW_ID, DataTypes.StringType, false, type);
  }

  private static Stream<Source> fieldsOf(Source parent, StructType struct) {
    StructField[] fields = struct.fields();
    return IntStream.range(0, fields.length).mapToObj(i -> new Source(parent, i, fields[i]));
  }

  /** The field of a struct that {@code timestamp} names; null if it names a column or nothing. */
  private Source nestedTimestamp(List<Source> top) {
    String wanted = given.text(SfOption.TIMESTAMP).map(Names::fold).orElse(null);
    if (wanted == null || top.stream().anyMatch(column -> aliases(column).contains(wanted))) {
      return null;
    }
    List<Source> leaves = top.stream().flatMap(Source::leaves).toList();
    Source time =
        leaves.stream().filter(leaf -> aliases(leaf).contains(wanted)).findFirst().orElse(null);
    if (time != null) { // its new name must lead back to it, and to no other field
      String name = Names.fold(name(time));
      refuseCollisions(
          leaves.stream().filter(leaf -> Names.fold(name(leaf)).equals(name)).toList());
    }
    return time;
  }

  private String name(Source column) {
    return given.is(SfOption.COLUMN_NAMES, "clean")
        ? Names.cleanColumn(column.path("_"), maxNameBytes(given))
        : column.path("_");
  }

  static int maxNameBytes(SfOptions options) {
    return SafeMaximum.MAX_NAME_LEN.clamp(
        options.number(SfOption.MAX_NAME_LEN).orElseThrow().intValue());
  }

  /** The names by which options may call a column, folded. */
  private List<String> aliases(Source column) {
    return Stream.of(name(column), column.path("."), column.path("_")).map(Names::fold).toList();
  }

  private void refuseCollisions(List<Source> sources) {
    Map<String, Source> byName = new HashMap<>();
    List<String> collisions = new ArrayList<>();
    for (Source column : sources) {
      Source before = byName.putIfAbsent(Names.fold(name(column)), column);
      if (before != null) {
        collisions.add(
            "'%s' and '%s' would both be '%s'"
                .formatted(before.path("."), column.path("."), name(before)));
      }
    }
    if (!collisions.isEmpty()) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          "columns %s in QuestDB, which ignores case; rename one.%s"
              .formatted(
                  String.join(", and ", collisions),
                  message.isEmpty()
                      ? ""
                      : " The fields of json_schema count as columns, and json_fields lets one have"
                          + " another name than its key."));
    }
  }

  /** The column of JSON messages, if there is one. */
  public Optional<MessageColumn> message() {
    return message;
  }

  /** Whether a column of {@link #schema} comes from the message. */
  public boolean isInMessage(int column) {
    Source source = columns.get(column);
    while (source.parent() != null) {
      source = source.parent();
    }
    return message.isPresent() && message.get().holds(source.ordinal());
  }

  /**
   * Where the message has the values of its columns, in their order. There must be a message.
   *
   * @param zone of times without an offset
   * @throws SfException CONFIG_INVALID_VALUE
   */
  public MessageLayout layout(ZoneId zone) {
    Map<String, String> formats = new HashMap<>();
    MessageOptions.pairs(given, SfOption.JSON_FORMATS)
        .forEach((name, format) -> formats.put(Names.fold(name), format));
    List<MessageLayout.Column> laidOut = new ArrayList<>();
    for (int i = 0; i < columns.size(); i++) {
      if (isInMessage(i)) {
        List<StructField> way = new ArrayList<>();
        for (Source source = columns.get(i); source != null; source = source.parent()) {
          way.add(0, source.field());
        }
        String format =
            aliases(columns.get(i)).stream()
                .map(formats::remove)
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
        laidOut.add(message.orElseThrow().layOut(name(columns.get(i)), way, format));
      }
    }
    List<PathStep> rows = message.orElseThrow().rows();
    if (!formats.isEmpty()) {
      throw OptionRules.invalid(
          "json_formats names %s, but the message has no such column.".formatted(formats.keySet()));
    }
    if (rows != null && laidOut.stream().noneMatch(column -> column.isWithin(rows))) {
      throw OptionRules.invalid(
          "no field is within json_rows; remove the $ from a path of json_fields.");
    }
    return new MessageLayout(zone, rows, MessageOptions.nulls(given), laidOut);
  }

  /** The name of a column of {@link #schema} in the frame, after those of its structs. */
  public List<String> path(int column) {
    List<String> path = new ArrayList<>();
    for (Source source = columns.get(column); source != null; source = source.parent()) {
      path.add(0, source.field().name());
    }
    return path;
  }

  /** The place of a column of {@link #schema} in a frame of the same layout, as quoted names. */
  public String pathIn(StructType frame, int column) {
    Source source = columns.get(column);
    List<String> path = new ArrayList<>();
    for (; source.parent() != null; source = source.parent()) {
      path.add(0, source.field().name());
    }
    path.add(
        0, message.isPresent() ? source.field().name() : frame.fields()[source.ordinal()].name());
    return path.stream()
        .map(name -> "`" + name.replace("`", "``") + "`")
        .collect(Collectors.joining("."));
  }

  /** Reads a column of {@link #schema} from a row of the frame. */
  public Function<InternalRow, Object> reader(int column) {
    return columns.get(column)::read;
  }

  /** The columns under their names in QuestDB. */
  public StructType schema() {
    return new StructType(columns.stream().map(this::field).toArray(StructField[]::new));
  }

  private StructField field(Source column) {
    StructField field = column.field();
    boolean nullable = field.nullable() || column.parent() != null;
    return new StructField(name(column), field.dataType(), nullable, field.metadata());
  }

  /** The new name of each column that has one, by its name in the frame. */
  public Map<String, String> renamed() {
    Map<String, String> renamed = new LinkedHashMap<>();
    for (Source column : columns) {
      if (!name(column).equals(column.path("."))) {
        renamed.put(column.path("."), name(column));
      }
    }
    return renamed;
  }

  /**
   * The options, with every column under its name in QuestDB. Unknown names stay, but {@code
   * timestamp=none} becomes the name of the hidden constant.
   */
  public SfOptions options() {
    boolean hasNoTime =
        given.text(SfOption.TIMESTAMP).filter(HiddenTime.NONE::equalsIgnoreCase).isPresent()
            && columns.stream().noneMatch(column -> aliases(column).contains(HiddenTime.NONE));
    SfOptions options = withNewNames();
    return hasNoTime ? options.with(SfOption.TIMESTAMP, HiddenTime.CONSTANT) : options;
  }

  private SfOptions withNewNames() {
    if (renamed().isEmpty()) {
      return given;
    }
    Map<String, String> names = new HashMap<>();
    columns.forEach(column -> aliases(column).forEach(alias -> names.put(alias, name(column))));
    columns.forEach(column -> names.put(Names.fold(name(column)), name(column)));
    String anyName =
        names.keySet().stream()
            .sorted(
                Comparator.comparingInt(String::length).reversed()) // a name may begin with another
            .map(Pattern::quote)
            .collect(Collectors.joining("|"));
    SfOptions options = given;
    for (Map.Entry<SfOption, String> naming : NAMING.entrySet()) {
      if (given.isSet(naming.getKey())) {
        String text = given.get(naming.getKey());
        // Folding keeps positions, so a match in the folded text applies to the text.
        Matcher found =
            Pattern.compile(naming.getValue().formatted(anyName)).matcher(Names.fold(text));
        StringBuilder changed = new StringBuilder();
        int end = 0;
        while (found.find()) {
          changed.append(text, end, found.start(1)).append(names.get(found.group(1)));
          end = found.end(1);
        }
        options = options.with(naming.getKey(), changed + text.substring(end));
      }
    }
    return options;
  }

  /**
   * Returns a function from a row of the frame to a row of {@link #schema}, which is valid until
   * the next call. The fields of a message must be in its place already. Rows are copied only if a
   * struct is taken apart.
   */
  public UnaryOperator<InternalRow> rows() {
    if (columns.stream().allMatch(column -> column.parent() == null)) {
      return UnaryOperator.identity();
    }
    Object[] values = new Object[columns.size()];
    InternalRow flat = new GenericInternalRow(values);
    return row -> {
      for (int i = 0; i < values.length; i++) {
        values[i] = columns.get(i).read(row);
      }
      return flat;
    };
  }
}
