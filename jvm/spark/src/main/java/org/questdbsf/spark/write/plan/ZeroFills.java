package org.questdbsf.spark.write.plan;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.questdbsf.admission.OmittedColumns;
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
 * Finds where QuestDB would invent false or 0, because a BOOLEAN, BYTE or SHORT has no null. The
 * options that allow this for a null, such as {@code nulls_boolean=zero}, allow it here too.
 */
public final class ZeroFills {
  private ZeroFills() {}

  /** The columns of a table that new rows would get false or 0 in. */
  public static OmittedColumns ofNewRows(SfOptions options, RowPlan plan, TableDescription table) {
    List<String> written = plan.columns().stream().map(ColumnPlan::name).toList();
    return OmittedColumns.of(table, written).zeroFilled(SenderSettings.rules(options));
  }

  /** TABLE_MISMATCH for the result of {@link #ofNewRows}, unless that is empty. */
  public static Optional<SfException> rejection(OmittedColumns missing) {
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    Map<String, String> zeros = new LinkedHashMap<>();
    missing
        .names()
        .forEach(name -> zeros.put(option(missing.zeroFilledType(name).orElseThrow()), "zero"));
    String settings =
        zeros.keySet().stream().map(key -> key + "=zero").collect(Collectors.joining(" and "));
    return Optional.of(
        new SfException(
                ErrorCode.TABLE_MISMATCH,
                ("the rows lack the %s, which cannot hold a null, so they would get false or 0"
                        + " there. If a missing value means that, set %s. Otherwise write these"
                        + " columns too%s.")
                    .formatted(missing, settings, missing.whereToAdd()))
            .with(AdvisedSettings.of(zeros)));
  }

  /** TABLE_MISMATCH if the rows add a column in which any stored row would get false or 0. */
  public static Optional<SfException> ofNewColumns(
      SfOptions options, RowPlan plan, TableDescription table) {
    String ofFlag = options.isSet(SfOption.JSON_COLUMN) ? "declare the field as" : "cast it to";
    return plan.columns().stream()
        .filter(column -> table.columnType(column.name()).isEmpty())
        .filter(column -> areForbidden(options, column.target().type()))
        .findFirst()
        .map(column -> {
          QwpType type = column.target().type();
          String how = type == QwpType.BOOLEAN ? ofFlag : "change its entry in column_types to";
          return rejection(table.name(), column.name(), type, how, "");
        });
  }

  /** Whether the options forbid that older rows get false or 0 in a new column of this type. */
  public static boolean areForbidden(SfOptions options, QwpType type) {
    return OmittedColumns.ZERO_FILLED.contains(type)
        && !options.is(SenderSettings.NULLS.get(type), "zero");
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
