package org.questdbsf.spark.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;

/**
 * Messages in the shape of a well-known feed, and the rows that they must give. The values are made
 * up.
 *
 * <p>Each paragraph of a file in {@code resources/feeds} is a feed, and each line has one of these
 * labels:
 *
 * <ul>
 *   <li>{@code name}
 *   <li>{@code message}: its text, or {@code (tombstone)} for null
 *   <li>{@code schema}: the {@code json_schema}
 *   <li>{@code option}: an option of the user's first try
 *   <li>{@code change}: an option that the first try lacks. Its error or warning must name the
 *       first of them.
 *   <li>{@code row}: as {@code ShownRows} shows it
 *   <li>{@code copies}: how often the messages and the rows come, by default once
 * </ul>
 */
public record SampleFeed(
    String name,
    List<String> messages,
    Map<String, String> firstTry,
    Map<String, String> change,
    List<String> rows) {
  /** The schema of the rows that {@link #frameOf} returns. */
  public static final StructType FRAME = StructType.fromDDL("value BINARY");

  public static List<SampleFeed> all() {
    return Stream.of("markets", "sensors", "applications", "layouts")
        .flatMap(file -> read(file).stream())
        .toList();
  }

  /** Feeds whose rows come from parallel arrays or from the keys of objects. */
  static List<SampleFeed> layouts() {
    return read("layouts");
  }

  /** The options that read this feed rightly. The map may be changed. */
  public Map<String, String> options() {
    Map<String, String> options = new HashMap<>(firstTry);
    options.putAll(change);
    return options;
  }

  /**
   * Options that parse {@link #FRAME}, with the schema's first field as the time. The map may be
   * changed.
   */
  public static Map<String, String> parsing(String schema) {
    String firstField = schema.substring(0, schema.indexOf(' '));
    return new HashMap<>(
        Map.of("json_column", "value", "json_schema", schema, "timestamp", firstField));
  }

  public static List<InternalRow> frameOf(List<String> messages) {
    List<InternalRow> rows = new ArrayList<>();
    for (String message : messages) {
      byte[] bytes = message.equals("(tombstone)") ? null : message.getBytes(UTF_8);
      rows.add(new GenericInternalRow(new Object[] {bytes}));
    }
    return rows;
  }

  private static List<SampleFeed> read(String file) {
    try (InputStream in = SampleFeed.class.getResourceAsStream("/feeds/" + file + ".txt")) {
      String[] paragraphs = new String(in.readAllBytes(), UTF_8).split("\n\r?\n");
      return Stream.of(paragraphs).map(SampleFeed::parse).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static SampleFeed parse(String paragraph) {
    String name = null;
    int copies = 1;
    List<String> messages = new ArrayList<>();
    List<String> rows = new ArrayList<>();
    Map<String, String> firstTry = new HashMap<>();
    Map<String, String> change = new LinkedHashMap<>();
    for (String line : paragraph.lines().toList()) {
      String[] labelAndText = line.split(" +", 2);
      String text = labelAndText[1];
      switch (labelAndText[0]) {
        case "name" -> name = text;
        case "message" -> messages.add(text);
        case "schema" -> firstTry.putAll(parsing(text));
        case "option" -> putOption(firstTry, text);
        case "change" -> putOption(change, text);
        case "row" -> rows.add(text);
        case "copies" -> copies = Integer.parseInt(text);
        default -> throw new IllegalArgumentException("unknown label: " + line);
      }
    }
    return new SampleFeed(
        name, repeated(messages, copies), firstTry, change, repeated(rows, copies));
  }

  private static void putOption(Map<String, String> options, String text) {
    String[] keyAndValue = text.split("=", 2);
    options.put(keyAndValue[0], keyAndValue[1]);
  }

  static List<String> repeated(List<String> texts, int copies) {
    return Collections.nCopies(copies, texts).stream().flatMap(List::stream).toList();
  }

  @Override
  public String toString() {
    return name;
  }
}
