package org.questdbsf.deadletter;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.questdbsf.admission.AmbiguousTimes;
import org.questdbsf.admission.ColumnRules;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.admission.RetentionFloor;
import org.questdbsf.admission.TableRules;
import org.questdbsf.admission.TypeChange;
import org.questdbsf.convert.ClockChange;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.SfException;
import org.questdbsf.message.FractionalTimes;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.sql.JsonReader.Digits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.Clock;

/** Encodes dead letters for one table, in the column types that the server now reports for it. */
final class LetterEncoder {
  private static final String NAME_THE_COLUMN =
      ". If it is the designated timestamp or names the table,"
          + " say so with --timestamp COLUMN or --table-column COLUMN";

  private record ConverterKey(String field, String column, ConversionRules rules) {}

  private final TableDescription facts;
  private final TableRules table;
  private final RetentionFloor floor;
  private final Clock clock;
  private final String designated;
  private final Map<ConverterKey, ColumnConverter> converters = new HashMap<>();

  LetterEncoder(TableState state, RetentionFloor floor, Clock clock) {
    this.facts = state.table();
    this.table = new TableRules(state);
    this.floor = floor;
    this.clock = clock;
    this.designated = facts.designated().orElse(null);
  }

  String name() {
    return facts.name();
  }

  boolean hasKeys() {
    return !facts.dedupKeys().isEmpty();
  }

  /** Whether a letter gets a designated timestamp. A frame has one for all rows or for none. */
  boolean hasTime(Letter letter) {
    return HiddenTime.isConstantIn(facts) || bringsTime(letter);
  }

  private boolean bringsTime(Letter letter) {
    return designated != null
        && letter.fields().keySet().stream().anyMatch(f -> designated.equals(column(f, letter)));
  }

  private String column(String field, Letter letter) {
    return field.equalsIgnoreCase(letter.timestamp())
        ? designated
        : field.isEmpty() ? null : table.nameOf(field);
  }

  /**
   * Sets the open row of a block.
   *
   * @throws SfException if the table cannot store the row as it is; the caller cancels it
   */
  void put(Letter letter, TableBlock block) {
    Set<String> given = new HashSet<>();
    for (String field : letter.fields().keySet()) {
      String column = column(field, letter);
      if (column == null) {
        String hint = letter.recordsOptions() ? "" : NAME_THE_COLUMN;
        throw invalid("column %s is not in the table; add it%s".formatted(field, hint));
      }
      if (!given.add(column)) {
        throw invalid("the row has two values for column " + column + "; remove one");
      }
      try {
        put(letter, field, column, block);
      } catch (SfException e) {
        String fix = TypeChange.toStore(name(), column, table.roleOf(column), e);
        throw SfException.at(e.code(), "column " + field, e.fault() + fix);
      }
    }
    if (HiddenTime.isConstantIn(facts) && given.add(designated)) {
      block.designated(table.column(designated).type().type()).putLong(HiddenTime.CONSTANT_VALUE);
    }
    for (String key : facts.dedupKeys()) {
      if (!given.contains(key)) {
        throw invalid(
            "the row lacks the table's DEDUP key %s, and could replace other rows; add it to the row"
                .formatted(key));
      }
    }
    if (!given.contains(designated) && (letter.timestamp() != null || !letter.recordsOptions())) {
      throw invalid("the row lacks the designated timestamp; add " + designated + " to the row");
    }
    if (given.contains(designated)) {
      long micros = block.designated(block.designatedType()).microsAt(block.rows());
      table.checkTime(micros, keptFrom());
      floor.observe(micros);
    }
  }

  /** Whether the TTL keeps all rows of a block, now that the newer ones have raised its floor. */
  boolean keeps(TableBlock block) {
    return block.oldestMicros(0, block.rows()) >= keptFrom();
  }

  private long keptFrom() {
    return floor.keptFrom(TimeUnit.MILLISECONDS.toMicros(clock.epochMillis()), facts.partitionBy());
  }

  private void put(Letter letter, String field, String column, TableBlock block) {
    ColumnConverter converter =
        converters.computeIfAbsent(
            new ConverterKey(field, column, letter.rules()), this::converter);
    Object value = letter.fields().get(field);
    boolean isTime = column.equals(designated);
    if (value == null && !isTime) {
      converter.putNull();
      return;
    }
    if (value == null) {
      throw invalid("the designated timestamp is null; set a time");
    }
    if (value instanceof Digits number
        && ValueKind.of(converter.target().type()) == ValueKind.TIME) {
      letter
          .options()
          .unknownNames()
          .checkNumber(field, Double.parseDouble(number.text()), letter.rules());
    }
    // As text, symbols need no dictionary, so a frame's size depends on its own rows alone.
    QwpType type =
        converter.target().type() == QwpType.SYMBOL ? QwpType.VARCHAR : converter.target().type();
    ColumnBuffer out = isTime ? block.designated(type) : block.column(column, type);
    ColumnRules rules = table.column(column);
    RecordedCast cast = rules.cast(letter.session());
    FractionalTimes fractions = isTime ? new FractionalTimes(field, letter.rules()) : null;
    Consumer<ClockChange> onChange = isTime ? AmbiguousTimes.loggedFor(name()) : change -> {};
    new JsonValues(converter, out, letter.zone(), cast, fractions, onChange)
        .put(value, letter.types().get(field));
    if (rules.under(letter.rules()).holdsDays() && out.hasValue()) {
      rules.checkDay(out.microsAt(block.rows()));
    }
  }

  private ColumnConverter converter(ConverterKey key) {
    ColumnRules column = table.column(key.column());
    if (column == null) {
      throw invalid("rows cannot carry the type " + table.typeOf(key.column()));
    }
    ConversionRules rules = key.rules();
    if (key.column().equals(designated)) { // no rule may make it null
      rules =
          ConversionRules.STRICT
              .withUnit(rules.unitOf(key.field()))
              .cuttingTimes(rules.cutsTimes());
    }
    return column.under(key.rules()).converter(key.field(), rules);
  }
}
