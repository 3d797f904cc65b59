package org.questdbsf.admission;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ConvertedFrame.Fault;
import org.questdbsf.convert.UncheckedRows;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/** Applies the {@link ValueRules} in the send loop, for a spec that has {@link UncheckedRows}. */
final class UncheckedFrames {
  private final TableSpec spec;
  private final UncheckedRows unchecked;
  private final ValueRules rules;
  private final HeldValues held;

  private record Rule(String column, IntPredicate rejects, Supplier<SfException> error) {}

  UncheckedFrames(TableSpec spec, TableDescription table, HeldValues held) {
    this.spec = spec;
    this.unchecked = spec.rules().unchecked();
    this.rules = new ValueRules(spec.table(), table, unchecked.zeros(), unchecked.allowed());
    this.held = held;
  }

  /** Asks for the stored values that the frames could erase or invent. Call it before them. */
  void learn(StoredValues server, long oldestMicros) throws SqlFailure, InterruptedException {
    if (rules.protectsStoredValues() && oldestMicros != Long.MAX_VALUE) {
      List<String> omitted = rules.valueColumns().stream().filter(this::isOmitted).toList();
      held.learn(server, omitted, oldestMicros);
      for (String column : omitted) {
        held.learnKeysFrom(server, column, oldestMicros);
      }
    }
    List<String> added =
        spec.columns().stream()
            .filter(column -> rules.fillsOnAdding(column.name(), column.type()))
            .map(TableSpec.Column::name)
            .toList();
    held.learn(server, added, Long.MIN_VALUE);
  }

  private boolean isOmitted(String column) {
    return !unchecked.givenByAll().contains(Names.fold(column));
  }

  private boolean mayLackValue(String column) {
    return isOmitted(column) || spec.rules().givenAsNull().contains(Names.fold(column));
  }

  /** Gives the first fault of each row, or null for a row without one. Null if no row has one. */
  IntFunction<Fault> faults(StoredFrame frame) {
    Map<Integer, Fault> faults = new HashMap<>();
    for (Rule rule : rulesFor(frame)) {
      int[] rows = IntStream.range(0, frame.rows()).filter(rule.rejects).toArray();
      SfException error = rows.length == 0 ? null : rule.error.get();
      ColumnRole role = rule.column == null ? null : ColumnRole.ORDINARY;
      for (int row : rows) {
        faults.putIfAbsent(row, new Fault(row, rule.column, role, error));
      }
    }
    return faults.isEmpty() ? null : faults::get;
  }

  private List<Rule> rulesFor(StoredFrame frame) {
    List<Rule> all = new ArrayList<>();
    ValueRules.otherKeys(spec, rules.table())
        .ifPresent(error -> all.add(new Rule(null, row -> true, () -> error)));
    Map<String, StoredColumn> columns = new HashMap<>();
    for (StoredColumn column : frame.columns()) {
      String name = column.name();
      columns.put(Names.fold(name), column);
      rules
          .asText(name, column.type(), column.parameter())
          .ifPresent(error -> all.add(new Rule(name, row -> hasValue(column, row), () -> error)));
      if (rules.fillsOnAdding(name, column.type())
          && (mayLackValue(name) || !held.of(Names.fold(name)).isEmpty())) {
        all.add(new Rule(name, row -> true, () -> rules.added(name, column.type())));
      }
    }
    if (rules.needsRowIds()) {
      StoredColumn ids = columns.get(TableSpec.ROW_ID);
      all.add(new Rule(TableSpec.ROW_ID, row -> ids == null || ids.isNull(row), rules::nullRowId));
    }
    for (String name : rules.valueColumns()) {
      StoredColumn column = columns.get(Names.fold(name));
      IntPredicate lacks = row -> column == null || column.isNull(row);
      QwpType needed = rules.needingValue(name);
      TimeSpan stored = held.of(Names.fold(name));
      if (needed != null && mayLackValue(name)) {
        all.add(new Rule(name, lacks, () -> rules.missing(name, needed)));
      } else if (rules.protectsStoredValues() && isOmitted(name) && !stored.isEmpty()) {
        RowKeys keys = new RowKeys(rules.table(), frame);
        IntPredicate erases =
            lacks.and(row -> held.effect(Names.fold(name), keys, row) != HeldValues.Effect.NONE);
        all.add(new Rule(name, erases, () -> rules.erased(name)));
      }
    }
    return all;
  }

  private static boolean hasValue(StoredColumn column, int row) {
    if (column.isNull(row)) {
      return false;
    }
    return column.type() == QwpType.DOUBLE
        ? !Double.isNaN(Double.longBitsToDouble(column.integer(row)))
        : column.type() != QwpType.FLOAT
            || !Float.isNaN(Float.intBitsToFloat((int) column.integer(row)));
  }
}
