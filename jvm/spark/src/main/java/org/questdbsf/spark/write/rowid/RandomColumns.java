package org.questdbsf.spark.write.rowid;

import java.io.Serializable;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.Randomness;
import org.questdbsf.spark.query.Randomness.Kind;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * The columns that must not decide a row's id, because a retry gives them other values.
 *
 * <p>Sorted last, a random column only swaps the ids of rows that are otherwise equal. A column
 * that mixes chance with the input can still swap the ids of different rows. That does no harm if
 * the retry overwrites every id. It does if an id may go to another table or to the dead letters,
 * or if rows of the first attempt may arrive late, from {@code sf_dir}.
 *
 * @param names as the table has them
 * @param fault why a retry gives other ids all the same, with the fix
 */
public record RandomColumns(Set<String> names, @Nullable String fault) implements Serializable {
  public static final RandomColumns NONE = new RandomColumns(Set.of(), null);

  private static final String USE_INPUT =
      ". Compute the value from the input alone, for example with xxhash64.";

  /** Takes null for a plan that Spark does not show. */
  static RandomColumns of(FlatSchema flat, StructType frame, @Nullable Randomness plan) {
    if (plan == null) {
      return NONE;
    }
    boolean swapsHarm = swapsHarm(flat.options());
    IdColumns columns = new IdColumns(flat);
    Set<String> names = new HashSet<>();
    String fault =
        plan.filtersByChance() ? "a filter selects the rows at random" + USE_INPUT : null;
    for (var column :
        Stream.concat(columns.sorted().stream(), columns.unsorted().stream()).toList()) {
      String name = column.field().name();
      String source = Expressions.column(column.path().apply(frame)).fieldNames()[0];
      Kind kind = plan.ofColumn(source);
      boolean placesRow = columns.group().contains(column) || column.equals(columns.tableName());
      if (kind.varies()) {
        names.add(name);
      }
      if ((placesRow && kind.varies()) || (kind == Kind.MIXED && swapsHarm)) {
        fault = "column '%s' depends on a random function".formatted(name) + USE_INPUT;
      } else if (placesRow && plan.readsClock(source)) {
        fault =
            "foreachBatch computes column '%s' from the clock. Compute the column on the stream instead, before writeStream, as in withColumn(\"%s\", current_timestamp()). Spark then keeps the value when it repeats a micro-batch."
                .formatted(name, source);
      }
    }
    return new RandomColumns(names, fault);
  }

  private static boolean swapsHarm(SfOptions options) {
    return options.isSet(SfOption.TABLE_COLUMN)
        || options.dropsUnfitRows()
        || options.dropsRefusedFrames()
        || options.commitOn().onDisk();
  }

  /** Rejects a write whose retry is known to get other ids. */
  public void check(SfOptions options) {
    if (fault != null && !options.allowed().lifts(ErrorCode.ROW_ID_NONDETERMINISTIC)) {
      throw Allowed.rejection(
          ErrorCode.ROW_ID_NONDETERMINISTIC,
          "exactly_once=on cannot hold for %s, where a repeated micro-batch would duplicate or replace rows: %s"
              .formatted(options.target(), fault),
          "To accept that risk");
    }
  }
}
