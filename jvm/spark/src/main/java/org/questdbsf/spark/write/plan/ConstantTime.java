package org.questdbsf.spark.write.plan;

import java.util.Optional;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.admission.TableCompatibility;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * The rules of {@code timestamp=none}, with which each row gets {@link HiddenTime#CONSTANT}. Takes
 * the options of a {@link FlatSchema}.
 */
public final class ConstantTime {
  /** Why a table with the constant has no TTL. */
  public static final String NO_TTL =
      "A TTL expires rows by their designated timestamp, and a table with timestamp=none has none."
          + " To remove old rows, use DELETE.";

  private ConstantTime() {}

  /** Whether these options ask for the constant. */
  public static boolean isAskedBy(SfOptions options) {
    return HiddenTime.isConstant(options.text(SfOption.TIMESTAMP));
  }

  /** Completes the options of a write to a table that has the constant, unless they name a time. */
  public static SfOptions impliedBy(@Nullable TableDescription table, SfOptions options) {
    return HiddenTime.isConstantIn(table)
            && !options.isSet(SfOption.TIMESTAMP)
            && !options.on(SfOption.SERVER_TIMESTAMP)
        ? options.with(SfOption.TIMESTAMP, HiddenTime.CONSTANT)
        : options;
  }

  /** Rejects what contradicts the constant, and plans its column. */
  static ColumnPlan column(SfOptions options, StructField[] fields) {
    if (options.isSet(SfOption.TTL)) {
      throw OptionRules.conflict("ttl and timestamp=none are both set; remove ttl. " + NO_TTL);
    }
    if (options.on(SfOption.EXACTLY_ONCE)) {
      throw OptionRules.conflict(
          "exactly_once=on cannot be used with timestamp=none, whose deduplication keys already"
              + " store each row once. Remove exactly_once.");
    }
    if (Stream.of(fields).map(StructField::name).anyMatch(HiddenTime.CONSTANT::equalsIgnoreCase)) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          "the column name '%s' is reserved for timestamp=none, which fills it; drop the column."
              .formatted(HiddenTime.CONSTANT));
    }
    return new ColumnPlan(
        RowPlan.CONSTANT_TIME,
        DataTypes.createStructField(HiddenTime.CONSTANT, DataTypes.TimestampType, false),
        ColumnType.of(QwpType.TIMESTAMP),
        RowPlan.Choice.REQUESTED);
  }

  /** Why a table does not take these rows, if only one of the two has the constant. */
  public static Optional<String> mismatch(RowPlan plan, TableDescription table) {
    if (plan.designated() == null
        || table.designated().isEmpty()
        || plan.hasConstantTime() == HiddenTime.isConstantIn(table)) {
      return Optional.empty();
    }
    return Optional.of(
        plan.hasConstantTime()
            ? TableCompatibility.ownTimestamp(table)
            : ("it has timestamp=none and keeps one row for each key, but the write takes its"
                    + " timestamps from column '%s'. Remove the option timestamp, or write to a new"
                    + " table")
                .formatted(plan.designated().name()));
  }
}
