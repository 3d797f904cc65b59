package org.questdbsf.deadletter;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.config.PythonLiteral;
import org.questdbsf.convert.ConversionOptions;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.OptionTexts;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.message.MessageParser;
import org.questdbsf.qwp.Names;

/**
 * The sink's options that a replay was given. They add to those that a letter records, so that a
 * value which the write took as null, for example, is still null.
 *
 * <p>The sink rejects a name that is not in its schema. One replay command may serve several feeds,
 * so here a name that no letter has is an error only where {@link UnknownNames} says so.
 */
public final class ReplayOptions {
  /** The default of {@code max_name_len}, which a letter does not record. */
  private static final int USUAL_NAME_BYTES = 127;

  private final Map<?, ?> flags;
  private final List<String> columns;
  private final Set<String> foldedColumns;
  private final ConversionRules rules;
  private final UnknownNames unknownNames;

  /**
   * Reads the options.
   *
   * @param flags the options by key, and under {@code columns} the list of the letters' columns
   * @throws SfException CONFIG_INVALID_VALUE, CONFIG_CONFLICT
   */
  public ReplayOptions(Map<?, ?> flags) {
    this.flags = flags;
    List<?> names = flags.get("columns") instanceof List<?> list ? list : List.of();
    this.columns = names.stream().map(Object::toString).toList();
    this.foldedColumns = columns.stream().map(Names::fold).collect(Collectors.toSet());
    this.rules = ConversionOptions.rules(this::text, this::column).withoutOptions();
    this.unknownNames = new UnknownNames(columns, rules.units(), this::formats);
  }

  private String given(String option) {
    return flags.get(option) instanceof String text ? text : "";
  }

  private String text(String option) {
    String given = given(option);
    return PythonLiteral.entries(given).map(entries -> String.join(",", entries)).orElse(given);
  }

  /** A letter has its columns after flattening and cleaning. An option may use the old names. */
  private String column(String name) {
    return Stream.of(name, name.replace('.', '_'))
        .flatMap(flat ->
            Stream.of(
                Names.cleanColumn(flat, Short.MAX_VALUE),
                Names.cleanColumn(flat, USUAL_NAME_BYTES),
                flat))
        .map(Names::fold)
        .filter(foldedColumns::contains)
        .findFirst()
        .orElse(name);
  }

  /** Whether records may replace different stored rows; see {@link Replacements}. */
  public boolean replaces() {
    return flags.get("replace") instanceof Boolean replaces && replaces;
  }

  /** The checks for names that no letter has. */
  public UnknownNames unknownNames() {
    return unknownNames;
  }

  /** Returns a letter's rules together with those of the options. */
  public ConversionRules amend(ConversionRules recorded) {
    return recorded.amendedBy(rules);
  }

  /** Throws CONFIG_INVALID_VALUE for a malformed option. */
  public MessageLayout amend(MessageLayout recorded) {
    Map<String, String> formats = formats();
    List<MessageLayout.Column> amended = new ArrayList<>();
    for (MessageLayout.Column column : recorded.columns()) {
      String format = formats.get(Names.fold(column.name()));
      amended.add(format == null ? column : formatted(column, format));
    }
    Set<String> nulls = new HashSet<>(recorded.nulls());
    nulls.addAll(nulls());
    return new MessageLayout(recorded.zone(), recorded.rows(), nulls, amended, recorded.keys());
  }

  private Map<String, String> formats() {
    return ConversionOptions.byColumn(
        "json_formats", pairs("json_formats", OptionTexts.FORMAT), this::column);
  }

  /** The sink takes a Python list of one text for that text. A replay also takes longer lists. */
  private Collection<String> nulls() {
    String given = given("json_nulls");
    List<String> entries = PythonLiteral.entries(given).orElse(List.of());
    boolean isJsonArray = given.matches("(?s)\\[\\s*\".*\"\\s*]");
    if (entries.isEmpty() || isJsonArray) {
      return OptionTexts.nulls(given);
    }
    boolean isOneText = entries.size() == 1 && !entries.get(0).isEmpty();
    return isOneText ? OptionTexts.nulls(entries.get(0)) : entries;
  }

  /** Throws CONFIG_INVALID_VALUE if {@code json_fields} does not fit the layout. */
  public MessageLayout correctPaths(MessageLayout recorded) {
    Map<String, String> paths = pairs("json_fields", OptionTexts.PATH);
    return CorrectedPaths.of(
        recorded, ConversionOptions.byColumn("json_fields", paths, field -> field));
  }

  private Map<String, String> pairs(String option, String value) {
    return OptionTexts.pairs(option, text(option), value);
  }

  static String leafType(MessageLayout.Column column) {
    Object leaf = column.type();
    while (leaf instanceof Map<?, ?> nested) {
      leaf = nested.get(nested.containsKey("elementType") ? "elementType" : "valueType");
    }
    return String.valueOf(leaf);
  }

  static MessageLayout.Column formatted(MessageLayout.Column column, String format) {
    try {
      MessageParser.checkFormat(leafType(column), format);
    } catch (IllegalArgumentException e) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "json_formats: '%s' is no format for column '%s': %s"
              .formatted(Escaping.excerpt(format), column.name(), e.getMessage()));
    }
    return new MessageLayout.Column(
        column.name(), column.path(), column.required(), column.type(), format);
  }
}
