package org.questdbsf.spark.write.plan;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Words the errors for where QuestDB would invent false or 0, because a BOOLEAN, BYTE or SHORT has
 * no null. The options that allow this for a null, such as {@code nulls_boolean=zero}, allow it
 * here too.
 */
public final class ZeroFills {
  private ZeroFills() {}

  /** The rules of a write with these options. Takes null for a missing table. */
  public static ValueRules rules(SfOptions options, @Nullable TableDescription table) {
    Set<QwpType> zeros =
        OmittedColumns.ZERO_FILLED.stream()
            .filter(type -> options.is(SenderSettings.NULLS.get(type), "zero"))
            .collect(Collectors.toSet());
    return new ValueRules(table == null ? null : table.name(), table, zeros, options.allowed());
  }

  /** TABLE_MISMATCH for omitted columns. */
  static SfException rejection(OmittedColumns missing) {
    Map<String, String> zeros = new LinkedHashMap<>();
    missing
        .names()
        .forEach(name -> zeros.put(option(missing.zeroFilledType(name).orElseThrow()), "zero"));
    String settings =
        zeros.keySet().stream().map(key -> key + "=zero").collect(Collectors.joining(" and "));
    return new SfException(
            ErrorCode.TABLE_MISMATCH,
            ("the rows lack the %s, which cannot hold a null, so they would get false or 0"
                    + " there. If a missing value means that, set %s. Otherwise write these"
                    + " columns too%s.")
                .formatted(missing, settings, missing.whereToAdd()))
        .with(AdvisedSettings.of(zeros));
  }

  /** TABLE_MISMATCH for a column that a write would add. */
  static SfException ofNewColumn(SfOptions options, String table, ColumnPlan column) {
    String ofFlag = options.isSet(SfOption.JSON_COLUMN) ? "declare the field as" : "cast it to";
    QwpType type = column.target().type();
    String how = type == QwpType.BOOLEAN ? ofFlag : "change its entry in column_types to";
    return rejection(table, column.name(), type, how, "");
  }

  /**
   * TABLE_MISMATCH for a column that is added to a table with rows.
   *
   * @param howToDeclare begins the advice, and is followed by a type
   * @param whereToSet follows the option that allows it
   */
  public static SfException rejection(
      String table, String column, QwpType type, String howToDeclare, String whereToSet) {
    boolean isBoolean = type == QwpType.BOOLEAN;
    return new SfException(
            ErrorCode.TABLE_MISMATCH,
            ("the new column '%s' is a %s, which cannot hold a null, so the rows that table '%s'"
                 + " already has would get %4$s there. To keep nulls, %5$s %6$s. If a missing value"
                 + " means %4$s, set %7$s%8$s.")
                .formatted(
                    column,
                    type.name(),
                    StandIns.shown(table),
                    isBoolean ? "false" : "0",
                    howToDeclare,
                    isBoolean ? "STRING" : "INT",
                    option(type) + "=zero",
                    whereToSet))
        .with(AdvisedSettings.of(option(type), "zero"));
  }

  private static String option(QwpType type) {
    return SenderSettings.NULLS.get(type).key();
  }
}
