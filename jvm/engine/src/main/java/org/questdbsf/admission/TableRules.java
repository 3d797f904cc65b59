package org.questdbsf.admission;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.TableState;
import org.questdbsf.qwp.Names;

/**
 * The rules of a table's columns and times, by one description of it. Names ignore case, and the
 * empty one stands for the designated timestamp. Thread-safe.
 */
public final class TableRules {
  private final TableState state;
  private final String designated;
  private final Map<String, String> names = new HashMap<>(); // these two by folded name
  private final Map<String, RecordedType> recorded = new HashMap<>();
  private final Map<String, ColumnRules> columns = new ConcurrentHashMap<>(); // built on demand

  /** Reads a description. A table that is missing has no columns. */
  public TableRules(TableState state) {
    this.state = state;
    this.designated = state.table() == null ? "" : state.table().designated().orElse("");
    if (state.table() != null) {
      state.table().columns().keySet().forEach(name -> names.put(Names.fold(name), name));
    }
    if (state.recorded() != null) {
      state.recorded().forEach((name, type) -> recorded.put(Names.fold(name), type));
    }
  }

  public TableState state() {
    return state;
  }

  /** A column's name as the table spells it; null if the table lacks it. */
  public String nameOf(String column) {
    return names.get(Names.fold(column.isEmpty() ? designated : column));
  }

  /** A column's type as the server spells it; null if the table lacks it. */
  public String typeOf(String column) {
    String name = nameOf(column);
    return name == null ? null : state.table().columns().get(name);
  }

  /** Null if the table lacks the column, or if rows cannot carry its type. */
  public ColumnRules column(String column) {
    String name = nameOf(column);
    return name == null ? null : columns.computeIfAbsent(name, this::build);
  }

  public ColumnRole roleOf(String column) {
    return column.isEmpty() || designated.equals(nameOf(column))
        ? ColumnRole.DESIGNATED
        : ColumnRole.among(dedupKeys(), column);
  }

  private List<String> dedupKeys() {
    return state.table() == null ? List.of() : state.table().dedupKeys();
  }

  /** Empty unless these values need a warning; see {@link TextColumn#of}. */
  public Optional<TextColumn> asText(String table, ColumnRules column, ColumnType values) {
    return TextColumn.of(table, column.name(), dedupKeys(), column.type(), values);
  }

  private ColumnRules build(String name) {
    return ColumnType.find(typeOf(name))
        .map(type -> new ColumnRules(name, type, recorded.get(Names.fold(name))))
        .orElse(null);
  }

  /**
   * Refuses a designated time whose row the server would acknowledge and then discard, or that
   * differs from the hidden constant.
   *
   * @param keptFrom see {@link RetentionFloor#keptFrom}
   * @throws org.questdbsf.error.SfException VALUE_INVALID
   */
  public void checkTime(long micros, long keptFrom) {
    if (micros != HiddenTime.CONSTANT_VALUE && HiddenTime.isConstantIn(state.table())) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          "the row has the timestamp %s, but %s, or in Spark set timestamp=none"
              .formatted(instant(micros), MissingKeys.needsConstant(/* isPlain= */ true)));
    }
    state.readOnly().check(micros);
    if (micros < keptFrom) {
      throw new TooOld("time " + RetentionFloor.reason(instant(micros), instant(keptFrom)));
    }
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }
}
