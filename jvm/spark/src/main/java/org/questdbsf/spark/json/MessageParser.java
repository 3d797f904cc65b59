package org.questdbsf.spark.json;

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
import java.util.regex.Pattern;
import org.questdbsf.convert.MessageBytes;
import org.questdbsf.error.SfException;

/** Parses messages, each of which must be exactly one JSON object. Not thread-safe. */
final class MessageParser {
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
  private final NestedReaders.Fields fields;

  MessageParser(NestedReaders.Fields fields) {
    this.fields = fields;
  }

  /**
   * Puts a message's fields into the places from {@code first} on.
   *
   * @throws SfException VALUE_INVALID; a {@link FieldFault} if the message is valid JSON
   */
  void parse(byte[] message, Object[] values, int first) {
    byte[] utf8 = MessageBytes.utf8(message);
    int from = MessageBytes.start(utf8);
    try {
      if (!readQuickly(feed.open(utf8, from), values, first)) {
        String text = new String(utf8, from, utf8.length - from, StandardCharsets.UTF_8);
        read(factory.createParser(text), values, first);
      }
    } catch (JsonProcessingException e) {
      throw malformed(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // cannot happen in memory
    }
  }

  /**
   * Reads a good message, and leaves the verdict on any other to the parser of characters.
   * Jackson's parser of bytes blames the encoding for any misplaced character outside ASCII, and
   * some versions refuse escaped surrogates in keys.
   */
  private boolean readQuickly(JsonParser in, Object[] values, int first) throws IOException {
    try {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        return false;
      }
      fields.readInto(in, values, first);
      return feed.finish();
    } catch (JsonProcessingException | FieldFault e) {
      return false;
    }
  }

  private void read(JsonParser in, Object[] values, int first) throws IOException {
    try (in) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        throw notAnObject(in);
      }
      try {
        fields.readInto(in, values, first);
      } catch (FieldFault e) {
        // A lost quote or a cut also spoils a value, and is then the fault to report.
        while (!in.getParsingContext().inRoot()) {
          in.nextToken();
        }
        throw e;
      }
      if (in.nextToken() != null) {
        throw invalid("the message has more text after its JSON object; split it first");
      }
    }
  }

  private static SfException notAnObject(JsonParser in) throws IOException {
    if (in.currentToken() == null) {
      return invalid("the message is empty; filter such messages out");
    }
    String remedy = in.isExpectedStartArrayToken() ? "split it first" : "correct it";
    return invalid(
        "the message is %s, not a JSON object; %s".formatted(ValueReader.shown(in), remedy));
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
