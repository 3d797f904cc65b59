package org.questdbsf.message;

import static org.questdbsf.message.ValueReader.isNot;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.message.Observations.Tally;
import org.questdbsf.net.JsonString;

/**
 * A place in a message, with the places below it: the paths of all columns form a tree of these. It
 * reads its value into the slots of the columns that end here or below. Not thread-safe.
 *
 * <p>The places on the path to the rows split an array, and read each element as their value. The
 * last of them begins a row for each. The others copy what they have read beside that path into all
 * rows that were begun meanwhile, because an outer field may come after the array.
 *
 * <p>A place that splits an object has two places that no key names: one reads the value of each
 * entry, and the other its key. A key that a column's path names is no entry.
 */
final class Place {
  static final String MISSING = "it is missing or null in the message";

  private record Use(int slot, ValueReader reader) {}

  /** A key in another case, and its value as JSON. */
  private record Variant(KeyMatcher.Key key, String json) {}

  private final ParseState reading;
  private final List<PathStep> path;
  private final List<Place> below = new ArrayList<>();
  private final List<Use> uses = new ArrayList<>();
  private boolean folds;
  private boolean required;
  private String dedupKey; // null unless such a column is here or below

  /** The slots of all columns here and below, but not on the further path to the rows. */
  private int[] slots = {};

  private KeyMatcher keys;
  private Place[] children;
  private Place[] byIndex = {};
  private boolean[] seen;
  private boolean[] passedOver;

  private int rowWidth; // 0 unless it is on the path to the rows
  private boolean splits;
  private Place towardsRows;
  private Object[] outer;
  private boolean pairs; // whether it is the array of rows, and other arrays run parallel to it
  private boolean keepsNull; // whether a null is a row

  private Place entry; // null unless it splits an object
  private Place entryKey; // null unless a column reads the keys
  private List<String> listedKeys = List.of();

  final Tally hits;
  boolean lacking; // whether a stored row lacks this field
  long lastMissedIn; // the last message without this field, whether or not it was stored; or 0
  private final Runnable lack = this::lack;
  private long vanishedIn; // the first message without this field, if it was steady before; or 0

  Place(ParseState reading, List<PathStep> path) {
    this.reading = reading;
    this.path = path;
    this.hits = new Tally(reading.observations);
  }

  /** The place after a step, which is added if it is new. */
  Place at(PathStep step) {
    for (Place child : below) {
      if (child.step().isSame(step)) {
        child.folds &= step.folds();
        return child;
      }
    }
    Place child = new Place(reading, Stream.concat(path.stream(), Stream.of(step)).toList());
    child.folds = step.folds();
    below.add(child);
    return child;
  }

  private PathStep step() {
    return path.get(path.size() - 1);
  }

  String name() {
    return PathStep.text(path);
  }

  void require() {
    required = true;
  }

  void leadsToKey(String column) {
    dedupKey = column;
  }

  void use(int slot, ValueReader reader) {
    uses.add(new Use(slot, reader));
  }

  /** Makes this a place on the path to the rows, and returns the next; null for the last. */
  Place leadsToRows(int width, PathStep next, boolean maySplit) {
    rowWidth = width;
    splits = maySplit && (next == null || next.index() < 0);
    towardsRows = next == null ? null : at(next);
    outer = next == null ? null : new Object[width];
    if (next != null && next.splitsObject()) {
      entry = towardsRows;
      listedKeys = next.listedKeys();
    }
    return towardsRows;
  }

  /**
   * Tells the place of the rows that a key or a parallel array gives each row a value too. A row
   * that is one value then says something even if that is null.
   */
  void hasPartners(boolean parallel) {
    pairs = parallel;
    keepsNull = below.isEmpty();
  }

  /** Call it once, when the tree is complete. */
  void seal() {
    reading.places.add(this);
    children = below.stream().filter(child -> child.step().word() == null).toArray(Place[]::new);
    IntStream own = uses.stream().mapToInt(Use::slot);
    for (Place child : below) {
      child.seal();
      boolean isKey = child.step().equals(PathStep.KEY);
      entryKey = isKey ? child : entryKey;
      own = child.rowWidth > 0 || isKey ? own : IntStream.concat(own, IntStream.of(child.slots));
      int index = child.step().index();
      if (index >= 0) {
        byIndex = Arrays.copyOf(byIndex, Math.max(byIndex.length, index + 1));
        byIndex[index] = child;
      }
    }
    slots = own.toArray();
    keys =
        new KeyMatcher(
            Stream.of(children)
                .map(
                    child -> // a key in another case is an entry
                    new PathStep(child.step().key(), -1, child.folds && entry == null, null))
                .toList(),
            reading.observations);
    seen = new boolean[children.length];
    passedOver = new boolean[children.length];
  }

  boolean takesArrays() {
    return splits || byIndex.length > 0;
  }

  /**
   * Keys that objects at this place have had, and that no column reads.
   *
   * @param stored whether only those of stored rows count
   */
  List<String> otherKeys(boolean stored) {
    return keys.unknown(stored).stream().filter(key -> !isEntry(key)).toList();
  }

  /** Whether a path leads here, or to a place above. */
  boolean isWithin(List<PathStep> outer) {
    return outer.size() <= path.size()
        && IntStream.range(0, outer.size()).allMatch(i -> outer.get(i).isSame(path.get(i)));
  }

  /** Whether a stored row has had an object with any key here. */
  boolean hasSeenKeys() {
    return keys.skipped().findAny().isPresent()
        || below.stream().anyMatch(child -> child.step().index() < 0 && child.hits.count > 0);
  }

  /** The keys that were skipped here. Columns with trees of their own may share the objects. */
  UnreadKeys unreadKeys() {
    Set<String> read =
        reading.places.stream()
            .filter(other -> other.path.size() == path.size() + 1 && other.hits.count > 0)
            .filter(other -> other.isWithin(path))
            .map(other -> other.step().key())
            .collect(Collectors.toSet());
    Set<Long> gaps = Stream.of(children).map(child -> child.vanishedIn).collect(Collectors.toSet());
    List<KeyMatcher.Key> unread =
        keys.skipped()
            .filter(key -> !read.contains(key.spelling.getValue()))
            .limit(UnreadKeys.MAX_KEYS)
            .toList();
    return new UnreadKeys(
        name(),
        unread.stream().map(key -> key.spelling.getValue()).toList(),
        unread.stream()
            .filter(key -> gaps.contains(key.skips.firstMessage))
            .map(key -> key.spelling.getValue())
            .collect(Collectors.toSet()));
  }

  private boolean isEntry(String key) {
    return entry != null && (listedKeys.isEmpty() || listedKeys.contains(key));
  }

  /** Reads the value that begins at the current token, and stops at its last token. */
  void read(JsonParser in, JsonToken token, Object[] into) throws IOException {
    if (rowWidth == 0) {
      readValue(in, token, into);
    } else if (splits && token == JsonToken.START_ARRAY) {
      int first = reading.rows.size();
      for (JsonToken next = in.nextToken(); next != JsonToken.END_ARRAY; next = in.nextToken()) {
        if (towardsRows == null) {
          readElement(in, next);
        } else {
          read(in, next, into);
        }
      }
      if (pairs) {
        reading.arrays.add(new ParseState.Span(name(), first, reading.rows.size()));
      }
    } else if (pairs) {
      String why = isNot("an array", in).fault();
      in.skipChildren();
      addLostRow(why);
    } else {
      readElement(in, token);
    }
  }

  private void readElement(JsonParser in, JsonToken token) throws IOException {
    int first = reading.rows.size();
    int mark = reading.observations.mark();
    if (!keepsNull && reading.isNull(in, token)) {
      addLostRow("it is null in the message, so there is no row; see json_rows");
    } else if (towardsRows == null) {
      readValue(in, token, addRow());
    } else {
      int firstArray = reading.arrays.size();
      Arrays.fill(outer, null);
      readValue(in, token, outer);
      for (int slot : slots) {
        if (outer[slot] instanceof ParallelArray parallel) {
          for (ParseState.Span array : reading.arrays.subList(firstArray, reading.arrays.size())) {
            parallel.spread(array, reading, slot);
          }
        } else {
          copy(slot, first);
        }
      }
    }
    reading.observations.assign(mark, first, reading.rows.size());
  }

  private void copy(int slot, int firstRow) {
    for (int row = firstRow; row < reading.rows.size(); row++) {
      reading.rows.get(row)[slot] = outer[slot];
    }
  }

  private Object[] addRow() {
    if (!reading.rows.isEmpty() && !reading.admits(rowWidth + 4)) { // an array has a header
      throw ParseState.tooLong();
    }
    Object[] row = new Object[rowWidth];
    reading.rows.add(row);
    return row;
  }

  /** What should have given rows, and gives none, is refused as one row. */
  private void addLostRow(String why) {
    reading.requireCare();
    Arrays.fill(addRow(), new FieldFault(name(), why));
  }

  private void readValue(JsonParser in, JsonToken token, Object[] into) throws IOException {
    if (reading.isNull(in, token)) {
      if (required) {
        refuse(into, MISSING + ", but json_schema says NOT NULL");
      }
    } else if (children.length == 0 && entry == null && uses.size() == 1) {
      readFor(uses.get(0), in, token, into);
    } else if (uses.isEmpty()) {
      readBelow(in, token, into);
    } else { // a parser reads a value only once
      String json = ScalarReaders.json(in);
      for (Use use : uses) {
        again(json, copy -> readFor(use, copy, copy.currentToken(), into));
      }
      if (children.length > 0 || entry != null) {
        again(json, copy -> readBelow(copy, copy.currentToken(), into));
      }
    }
  }

  private interface Pass {
    void over(JsonParser in) throws IOException;
  }

  private void again(String json, Pass pass) throws IOException {
    try (JsonParser copy = reading.factory.createParser(json)) {
      copy.nextToken();
      pass.over(copy);
    }
  }

  private void readFor(Use use, JsonParser in, JsonToken token, Object[] into) throws IOException {
    JsonStreamContext holder =
        !reading.careful
            ? null
            : token.isStructStart() ? in.getParsingContext().getParent() : in.getParsingContext();
    try {
      into[use.slot] = use.reader.read(in, token);
    } catch (SfException e) {
      reading.requireCare();
      String advice =
          in.hasToken(JsonToken.VALUE_STRING) ? ". If it means null, name it in json_nulls" : "";
      into[use.slot] = e instanceof FieldFault ? e : new FieldFault(name(), e.fault() + advice);
      while (!in.getParsingContext().equals(holder)) {
        in.nextToken();
      }
    }
  }

  private void readBelow(JsonParser in, JsonToken token, Object[] into) throws IOException {
    boolean byPosition = byIndex.length > 0;
    if (token == JsonToken.START_ARRAY && byPosition) {
      readArray(in, into);
    } else if (token == JsonToken.START_OBJECT && (!byPosition || keys.exist())) {
      readObject(in, into);
    } else {
      String why = isNot(byPosition ? "an array" : "an object", in).fault();
      in.skipChildren();
      refuse(into, why);
      if (towardsRows != null) {
        addLostRow(why);
      }
    }
  }

  private void refuse(Object[] into, String why) {
    refuse(into, ErrorCode.VALUE_INVALID, why);
  }

  private void refuse(Object[] into, ErrorCode code, String why) {
    reading.requireCare();
    FieldFault fault = new FieldFault(code, name(), why);
    for (int slot : slots) {
      into[slot] = fault;
    }
  }

  private void readArray(JsonParser in, Object[] into) throws IOException {
    int length = 0;
    for (JsonToken token = in.nextToken(); token != JsonToken.END_ARRAY; token = in.nextToken()) {
      Place child = length < byIndex.length ? byIndex[length] : null;
      length++;
      if (child == null) {
        in.skipChildren();
      } else {
        child.hits.observe();
        child.read(in, token, into);
      }
    }
    for (Place child : children) {
      if (child.step().index() < 0 || child.step().index() >= length) {
        child.miss(this, into);
      }
    }
  }

  /**
   * The exact spelling of a key wins, but may come last. A quick pass takes another spelling at
   * once, unless that has been seen beside the exact one, and gives up if this proves wrong.
   */
  private void readObject(JsonParser in, Object[] into) throws IOException {
    Arrays.fill(seen, false);
    Arrays.fill(passedOver, false);
    List<Variant> variants = reading.careful ? new ArrayList<>() : null;
    Set<String> entries = entry == null ? null : new HashSet<>();
    for (KeyMatcher.Key key = keys.first(in); key != null; key = keys.after(key, in)) {
      int at = key.field;
      JsonToken token = in.nextToken();
      if (at == KeyMatcher.UNKNOWN) {
        if (entries != null && isEntry(key.spelling.getValue())) {
          readEntry(in, key.spelling.getValue(), entries);
        } else {
          key.skips.observe();
          in.skipChildren();
        }
      } else if (!key.exact && variants != null) {
        variants.add(new Variant(key, ScalarReaders.json(in)));
      } else if (key.isOtherField) {
        passedOver[at] = true;
        in.skipChildren();
      } else if (seen[at]) {
        in.skipChildren();
        children[at].repeated(key, into);
      } else {
        seen[at] = true;
        children[at].hits.observe();
        if (entries != null && isEntry(key.spelling.getValue()) && token.isStructStart()) {
          readNamedEntry(ScalarReaders.json(in), children[at], into);
        } else {
          children[at].read(in, token, into);
        }
      }
    }
    if (variants != null) {
      readVariants(variants, into);
    }
    for (int at = 0; at < children.length; at++) {
      if (!seen[at]) {
        if (passedOver[at]) {
          reading.requireCare();
        }
        children[at].miss(this, into);
      }
    }
    if (entries != null) {
      missListedKeys(entries);
    }
  }

  /** An object or array that a column reads gives no row, which must not hide one. */
  private void readNamedEntry(String json, Place named, Object[] into) throws IOException {
    again(json, copy -> named.read(copy, copy.currentToken(), into));
    again(
        json,
        copy -> {
          if (entry.resembles(copy)) {
            entry.addLostRow(
                ("the key '%s' looks like a row, but gives none because a path in json_fields names"
                     + " it. Remove that field. If it is no row, list the keys of the rows, as in"
                     + " [a|b]")
                    .formatted(named.step().key()));
          }
        });
  }

  /** Whether the current value has anything that this place reads. */
  private boolean resembles(JsonParser in) throws IOException {
    if (in.hasToken(JsonToken.START_ARRAY)) {
      return byIndex.length > 0
          || (in.nextToken().isStructStart() ? resembles(in) : below.isEmpty());
    }
    for (String key = in.nextFieldName(); key != null; key = in.nextFieldName()) {
      if (entry != null
          || Stream.of(children).map(c -> c.step().key()).anyMatch(key::equalsIgnoreCase)) {
        return true;
      }
      in.nextToken();
      in.skipChildren();
    }
    return false;
  }

  private void readEntry(JsonParser in, String key, Set<String> entries) throws IOException {
    if (!entries.add(key)) {
      throw NestedReaders.repeated(key);
    }
    if (!reading.admits(1)) {
      throw ParseState.tooLong();
    }
    int first = reading.rows.size();
    int mark = reading.observations.mark();
    entry.hits.observe();
    entry.read(in, in.currentToken(), outer);
    reading.entries.add(new ParseState.Span(key, first, reading.rows.size()));
    if (entryKey != null) {
      entryKey.hits.observe();
      for (int slot : entryKey.slots) {
        outer[slot] = null;
      }
      again(JsonString.quote(key), copy -> entryKey.read(copy, copy.currentToken(), outer));
      for (int slot : entryKey.slots) {
        copy(slot, first);
      }
    }
    reading.observations.assign(mark, first, reading.rows.size());
  }

  /** A listed key must be there, or a misspelling would drop its rows in silence. */
  private void missListedKeys(Set<String> entries) {
    for (String key : listedKeys) {
      if (!entries.contains(key)) {
        entry.addLostRow(
            "the key '%s' is missing in the message, so it has no rows%s. If the feed may omit it, use [each]"
                .formatted(key, instead()));
      }
    }
  }

  private void readVariants(List<Variant> variants, Object[] into) throws IOException {
    variants.forEach(variant -> variant.key.isOtherField = seen[variant.key.field]);
    for (Variant variant : variants) {
      Place child = children[variant.key.field];
      if (variant.key.isOtherField) {
        continue;
      }
      if (seen[variant.key.field]) {
        child.repeated(variant.key, into);
      } else {
        seen[variant.key.field] = true;
        child.hits.observe();
        again(variant.json, copy -> child.read(copy, copy.currentToken(), into));
      }
    }
  }

  private void repeated(KeyMatcher.Key key, Object[] into) {
    SfException fault = NestedReaders.repeated(key.spelling.getValue());
    if (rowWidth > 0) {
      throw fault;
    }
    refuse(into, fault.fault());
  }

  private void miss(Place holder, Object[] into) {
    lastMissedIn = reading.observations.message;
    if (rowWidth > 0) {
      addLostRow(MISSING + ", so there is no row" + holder.instead());
    } else if (required) {
      refuse(into, MISSING + ", but json_schema says NOT NULL" + holder.instead());
    } else if (dedupKey != null) {
      refuse(
          into,
          ErrorCode.NULL_DEDUP_KEY,
          "it is missing in the message, so the deduplication key '%s' would be null%s"
              .formatted(dedupKey, holder.instead()));
    } else if (!lacking) {
      reading.observations.add(lack);
    }
  }

  private void lack() {
    if (!lacking && hits.count >= Tally.STEADY) {
      vanishedIn = reading.observations.message;
    }
    lacking = true;
  }

  /** Names the keys that could be meant, for the end of a message. */
  String instead() {
    return Sighting.instead(otherKeys(false));
  }
}
