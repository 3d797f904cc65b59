package org.questdbsf.message;

import static org.questdbsf.convert.ColumnConverter.invalid;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;

/** Parses messages, each of which must be exactly one JSON object or array. Not thread-safe. */
public final class MessageParser {
  private static final int MAX_DEPTH = 64;
  private static final int MAX_NUMBER_LENGTH = 1000;

  /** The parts of Jackson's errors that speak of its own settings. */
  private static final Pattern INTERNALS =
      Pattern.compile(
          "(?s), from `[^`]*`|(?:: enable `| \\(for \\w+ starting at| \\(not recognized as one).*");

  private final JsonFactory factory =
      new JsonFactoryBuilder()
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(MAX_NUMBER_LENGTH)
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();
  private final MessageFeed feed = new MessageFeed(factory);
  private final MessageLayout layout;
  private final int[] slots;
  private final ParseState reading;
  private final Place root;

  /** For each column, the places from the root to its own. */
  private final List<List<Place>> ways = new ArrayList<>();

  private final List<MessageTimes> times = new ArrayList<>();

  /** By slot, the bytes of each column that gets its row's position. */
  private final Map<Integer, Integer> positions = new HashMap<>();

  /**
   * Prepares the readers.
   *
   * @param slots where each column of the layout goes in a row
   * @param now a guessed time long after it is doubtful
   * @throws IllegalArgumentException if a type or a format is malformed
   */
  public MessageParser(
      MessageLayout layout,
      int[] slots,
      int width,
      ConversionRules rules,
      MessageValues values,
      Instant now) {
    this.layout = layout;
    this.slots = slots;
    this.reading = new ParseState(factory, values, layout.nulls());
    this.root = new Place(reading, List.of());
    List<PathStep> rows = layout.rows() == null ? List.of() : layout.rows();
    Place place = root;
    for (PathStep step : rows) {
      place = place.leadsToRows(width, step, true);
    }
    place.leadsToRows(width, null, layout.rows() != null);
    for (int i = 0; i < slots.length; i++) {
      add(layout.columns().get(i), slots[i], rules, now);
    }
    if (layout.has(PathStep.PARALLEL) || layout.has(PathStep.KEY)) {
      place.hasPartners(layout.has(PathStep.PARALLEL));
    }
    root.seal();
  }

  /** Throws IllegalArgumentException unless a value of this Spark type can have a format. */
  public static void checkFormat(String type, String format) {
    if (type.matches("timestamp.*|date")) {
      var unused = new MessageTimes(ZoneOffset.UTC, "", format, false, Instant.EPOCH);
    } else if (!(type.startsWith("decimal") && format.equals(ScalarReaders.BASE64))
        && !(type.equals("boolean") && format.equals(ScalarReaders.NUMBER))) {
      throw new IllegalArgumentException(
          "a time takes a pattern, days or ticks, a DECIMAL takes base64, and a BOOLEAN takes"
              + " number");
    }
  }

  private void add(MessageLayout.Column column, int slot, ConversionRules rules, Instant now) {
    String format = column.format();
    boolean ofTime = !ScalarReaders.BASE64.equals(format) && !ScalarReaders.NUMBER.equals(format);
    MessageTimes own =
        new MessageTimes(
            layout.zone(),
            rules.unitOf(column.name()),
            ofTime ? format : null,
            rules.cutsTimes(),
            now,
            reading.observations::add);
    List<Place> way = new ArrayList<>(List.of(root));
    times.add(own);
    ways.add(way);
    if (column.path() == null) {
      positions.put(slot, column.type().equals("long") ? Long.BYTES : Integer.BYTES);
      return;
    }
    Place element = null; // of a parallel array: the root of a tree for this column alone
    for (PathStep step : column.path()) {
      Place holder = way.get(way.size() - 1);
      if (step.equals(PathStep.PARALLEL)) {
        element = new Place(reading, column.path().subList(0, way.size()));
        holder.use(slot, ParallelArray.reader(reading, holder.name(), element));
        way.add(element);
      } else {
        way.add(holder.at(step));
      }
      if (column.required().contains(way.size() - 1)) {
        way.get(way.size() - 1).require();
      }
      if (layout.keys().contains(column.name())) {
        way.get(way.size() - 1).leadsToKey(column.name());
      }
    }
    boolean rounds = rules.asDouble().contains(Names.fold(column.name()));
    var readers =
        new NestedReaders(reading, new ScalarReaders(reading.values, own, rounds, format));
    way.get(way.size() - 1)
        .use(element == null ? slot : 0, readers.of(column.type(), column.path()));
    if (element != null) {
      element.seal();
    }
  }

  /** Whether a message has nothing but whitespace and byte-order marks, as a blank line has. */
  public static boolean isBlank(byte[] message) {
    return MessageBytes.isBlank(message);
  }

  /**
   * Returns a message's rows, in a list that is valid until the next call. A value that does not
   * fit is a {@link FieldFault}. A blank message has no rows.
   *
   * @throws SfException VALUE_INVALID if the message is wrong as a whole
   */
  public List<Object[]> parse(byte[] message) {
    reading.observations.settle(List.of());
    reading.observations.message++;
    if (isBlank(message)) {
      reading.begin(false);
      return List.of();
    }
    byte[] utf8 = MessageBytes.utf8(message);
    int from = MessageBytes.start(utf8);
    try {
      if (!readQuickly(feed.open(utf8, from))) {
        String text = new String(utf8, from, utf8.length - from, StandardCharsets.UTF_8);
        read(factory.createParser(text));
      }
    } catch (JsonProcessingException e) {
      reading.observations.discard();
      throw malformed(e);
    } catch (SfException e) {
      reading.observations.discard();
      throw e;
    } catch (IOException e) {
      throw new UncheckedIOException(e); // cannot happen in memory
    }
    if (!positions.isEmpty()) {
      positions.forEach(this::number);
    }
    return reading.rows;
  }

  /**
   * Excludes rows of the last message from {@link #sightings} and {@link #unreadKeys}. Without this
   * call, all of its rows count as stored.
   *
   * @param positions ascending
   */
  public void reject(List<Integer> positions) {
    reading.observations.settle(positions);
  }

  private void number(int slot, int bytes) {
    for (int position = 0; position < reading.rows.size(); position++) {
      Object[] row = reading.rows.get(position);
      row[slot] = row[slot] == null ? reading.values.whole(position, bytes) : row[slot];
    }
  }

  /**
   * A digest of the keys under which the last message has its rows, except some; null if it has no
   * split object. A tool that rewrites JSON may reorder keys, which gives rows other positions.
   */
  public String keysDigest(List<Integer> except) {
    Set<Integer> others = Set.copyOf(except);
    long digest = 0;
    for (ParseState.Span entry : reading.entries) {
      for (int position = entry.first(); position < entry.end(); position++) {
        if (!others.contains(position)) {
          digest = (digest * 1_000_003 + position) * 1_000_003 + entry.name().hashCode();
        }
      }
    }
    return reading.entries.isEmpty() ? null : Long.toHexString(digest);
  }

  /** False only if no row of the last message has a fault. */
  public boolean mayHaveFaults() {
    return reading.careful;
  }

  /**
   * Reads a good message, and leaves the verdict on any other to the parser of characters.
   * Jackson's parser of bytes blames the encoding for any misplaced character outside ASCII, and
   * some versions refuse escaped surrogates in keys.
   */
  private boolean readQuickly(JsonParser in) throws IOException {
    reading.begin(false);
    try {
      if (!fitsRoot(in.nextToken())) {
        return false;
      }
      root.read(in, in.currentToken(), null);
      return feed.finish();
    } catch (JsonProcessingException | ParseState.Unsure | SfException e) {
      return false;
    }
  }

  private boolean fitsRoot(JsonToken token) {
    return token == JsonToken.START_OBJECT
        || (token == JsonToken.START_ARRAY && root.takesArrays());
  }

  private void read(JsonParser in) throws IOException {
    reading.begin(true);
    try (in) {
      if (!fitsRoot(in.nextToken())) {
        throw notAnObject(in);
      }
      root.read(in, in.currentToken(), null);
      if (in.nextToken() != null) {
        throw invalid("the message has more text after its JSON object; split it first");
      }
    }
  }

  private static SfException notAnObject(JsonParser in) throws IOException {
    String remedy =
        in.isExpectedStartArrayToken()
            ? "set json_rows=$ if its elements are rows, or name their positions in json_fields"
            : "correct it";
    return invalid(
        "the message is %s, not a JSON object; %s".formatted(ValueReader.shown(in), remedy));
  }

  /** What the stored rows so far have shown of each column of the layout. */
  public List<Sighting> sightings() {
    reading.observations.settle(List.of());
    return IntStream.range(0, slots.length).mapToObj(this::sighting).toList();
  }

  /** The unread keys at each place that has had an object, unless a column stores all of it. */
  public List<UnreadKeys> unreadKeys() {
    reading.observations.settle(List.of());
    List<List<PathStep>> whole =
        layout.columns().stream()
            .filter(column -> column.path() != null && takesAnyKey(column.type()))
            .map(MessageLayout.Column::path)
            .toList();
    return reading.places.stream()
        .filter(place -> place.hasSeenKeys() && whole.stream().noneMatch(place::isWithin))
        .map(Place::unreadKeys)
        .toList();
  }

  private static boolean takesAnyKey(Object type) {
    return type instanceof Map<?, ?> nested
        ? nested.get("valueType") instanceof String
        : type.equals("string");
  }

  /** The unread keys beside a column's field if the last message lacks it, for an error. */
  public List<String> keysInsteadOf(int column) {
    List<Place> way = ways.get(column);
    int missed = deepest(way, place -> place.lastMissedIn == reading.observations.message);
    return missed == 0 ? List.of() : way.get(missed - 1).otherKeys(false);
  }

  /** The position of the last place that matches, or else 0, which is the root. */
  private static int deepest(List<Place> way, Predicate<Place> matches) {
    int at = way.size() - 1;
    while (at > 0 && !matches.test(way.get(at))) {
      at--;
    }
    return at;
  }

  private Sighting sighting(int column) {
    List<Place> way = ways.get(column);
    int missed = deepest(way, place -> place.lacking);
    return new Sighting(
        layout.columns().get(column).name(),
        way.get(way.size() - 1).hits.count > 0,
        missed == 0 ? null : way.get(missed).name(),
        missed == 0 ? List.of() : way.get(missed - 1).otherKeys(true),
        times.get(column).guesses(),
        times.get(column).doubt());
  }

  private static SfException malformed(JsonProcessingException e) {
    String why = INTERNALS.matcher(e.getOriginalMessage()).replaceAll("");
    if (e instanceof StreamConstraintsException) {
      return invalid("the message is past a limit: " + why);
    }
    if (why.startsWith("Unexpected end-of-input")) {
      return invalid("the message is not valid JSON: it ends too early; complete it");
    }
    long at = e.getLocation() == null ? -1 : e.getLocation().getCharOffset();
    String where = at < 0 ? "" : " near character " + (at + 1);
    return invalid("the message is not valid JSON%s: %s; correct it".formatted(where, why));
  }
}
