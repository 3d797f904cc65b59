package org.questdbsf.spark.losses.repair;

import static org.apache.spark.sql.functions.expr;

import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.questdbsf.admission.TableSpec;

/**
 * Finds what a table lacks of a stream's micro-batches, and gives those rows ids.
 *
 * <p>The old ids cannot be computed again, because Spark forgets where old micro-batches ended. But
 * the high half of an id stands for the stream and the time, and the low half names the
 * micro-batch. So the survivors of each time are known, apart from the rows of other batches and
 * other writers. With {@code json_column}, a high half stands for one position in equal messages.
 *
 * <p>Each survivor is paired with a given row that has its values. The given rows that remain are
 * missing, and the survivors that remain are <em>strangers</em>. A time with as many strangers as
 * missing rows has lost nothing, and is left alone.
 *
 * <p>The row of a corrected letter stands for no given row, because its original is refused again.
 * The ids in the stream's letters tell those rows. But if a time has more letters than are refused
 * now, some of them fit a widened column; and if it has fewer, some files are gone. Then its
 * strangers are <em>presumed</em> to be letters, if there are enough refused rows for that.
 *
 * <p>Strangers may also come from a column that the repair cannot recompute. {@link #ignoring}
 * pairs the rows of their times by the other columns. That leaves a time in doubt if the ignored
 * columns decide which of its rows are lost, or if a letter's row could pass for a lost row.
 *
 * <p>No survivor is replaced. A new id has the last micro-batch and a position from 2^31 on, so the
 * next repair counts it, and no dead letter of the stream has it.
 */
final class MissingRows {
  private static final String HIGH = "substr(sf_row_id, 1, 18)";
  private static final String BATCH =
      "bigint(conv(replace(substr(sf_row_id, 20, 9), '-', ''), 16, 10))";
  private static final String POSITION = "bigint(conv(substr(sf_row_id, 29), 16, 10))";
  private static final String OF_TIME = " OVER (PARTITION BY _sf_high) ";
  private static final String OF_WANTED = "if(kind = 'wanted', _sf_all, NULL)";
  private static final String ADDS = "wanted > kept AND (strangers = 0 OR presumed)";

  /**
   * The ids in dead letters.
   *
   * @param saved those of the stream
   * @param refused those of the repair
   */
  record Letters(List<String> saved, List<String> refused) {}

  /**
   * What the comparison has found.
   *
   * @param timesWithSurplus have more survivors than given rows
   * @param timesInDoubt may lack rows, but their strangers hide which
   * @param timesChanged lack no row, but have strangers
   * @param timesWithTwins lack some of several rows that are equal in the compared columns
   */
  record Findings(
      long timesWithSurplus,
      long timesInDoubt,
      long timesChanged,
      long timesWithTwins,
      long timesToFill) {}

  /**
   * The rows to compare. Both kinds have their time in {@code _sf_high}, and a hash of the compared
   * columns in {@code _sf_all}.
   */
  private record Input(
      Dataset<Row> given,
      Dataset<Row> survivors,
      List<String> compared,
      Letters letters,
      long last) {}

  private final Input input;
  private final Dataset<Row> wanted;
  private final Dataset<Row> groups; // a row for each time and set of values

  /**
   * Runs no query yet.
   *
   * @param rows all rows of the micro-batches, with distinct ids that have the stream's high halves
   * @param stored the table's rows of those times
   * @param compared the columns that the repair computes as the stream did
   */
  static MissingRows of(
      Dataset<Row> rows,
      Dataset<Row> stored,
      List<String> compared,
      Letters letters,
      LostBatches batches) {
    Dataset<Row> listed = ids(rows, letters.saved()).selectExpr("sf_row_id", "true _sf_listed");
    Dataset<Row> survivors =
        stored
            .where(expr(BATCH).between(batches.first(), batches.last()))
            .join(listed, TableSpec.ROW_ID, "left");
    UnaryOperator<Dataset<Row>> hashed =
        some -> some.withColumn("_sf_high", expr(HIGH)).withColumn("_sf_all", hash(compared));
    return new MissingRows(
        new Input(hashed.apply(rows), hashed.apply(survivors), compared, letters, batches.last()),
        some -> some.withColumn("_sf_values", expr("_sf_all")));
  }

  /** Takes a function that adds {@code _sf_values}, the hash by which rows are paired. */
  private MissingRows(Input input, UnaryOperator<Dataset<Row>> withValues) {
    this.input = input;
    this.wanted = withValues.apply(input.given);
    Dataset<Row> survivors =
        withValues
            .apply(input.survivors)
            .select("sf_row_id", "_sf_values", "_sf_all", "_sf_listed");
    Dataset<Row> all =
        kind(wanted.select("sf_row_id", "_sf_values", "_sf_all"), "wanted")
            .unionByName(kind(survivors, "stored"), true)
            .unionByName(kind(ids(wanted, input.letters.saved()), "saved"), true)
            .unionByName(kind(ids(wanted, input.letters.refused()), "refused"), true);
    this.groups =
        all.groupBy(expr(HIGH).as("_sf_high"), expr("_sf_values"))
            .agg(
                expr("count_if(kind = 'wanted') wanted"),
                expr("count_if(kind = 'stored') stored"),
                expr("count_if(kind = 'saved') saved"),
                expr("count_if(kind = 'refused') refused"),
                expr("count(_sf_listed) listed"),
                expr("min(_sf_all) != max(_sf_all) inexact"),
                expr("min(" + OF_WANTED + ") != max(" + OF_WANTED + ") wanted_differ"),
                expr("max(if(kind = 'stored', " + POSITION + ", 0)) place"))
            .selectExpr("*", "sum(saved - refused)" + OF_TIME + "extra_letters")
            .selectExpr("*", "stored - if(extra_letters > 0, 0, listed) kept")
            .selectExpr(
                "*",
                "sum(wanted)" + OF_TIME + "given",
                "sum(greatest(kept - wanted, 0))" + OF_TIME + "strangers",
                "sum(greatest(wanted - kept, 0))" + OF_TIME + "missing",
                "sum(refused - (stored - kept))" + OF_TIME + "open_letters",
                "max(place)" + OF_TIME + "_sf_position")
            .where("given > 0")
            .selectExpr(
                "*", "extra_letters != 0 AND strangers BETWEEN 1 AND open_letters presumed");
  }

  /** The compared columns in which the repair evidently has other values than the stream had. */
  List<String> changedColumns() {
    Dataset<Row> times =
        groups
            .groupBy("_sf_high")
            .agg(any("strangers = missing AND extra_letters = 0", "_sf_complete"));
    return ChangedColumns.find(
        input.compared, input.given, input.survivors.where("_sf_listed IS NULL"), times);
  }

  /** Compares again, and leaves out these columns at the times that have strangers. */
  MissingRows ignoring(List<String> columns) {
    List<String> rest = input.compared.stream().filter(one -> !columns.contains(one)).toList();
    Dataset<Row> times =
        groups.where("strangers > 0").selectExpr("_sf_high", "true _sf_ignores").distinct();
    Column values = functions.when(expr("_sf_ignores"), hash(rest)).otherwise(expr("_sf_all"));
    return new MissingRows(
        input,
        some ->
            some.join(times, "_sf_high", "left")
                .withColumn("_sf_values", values)
                .drop("_sf_ignores"));
  }

  /** Spark's hash skips nulls, so it would not tell which column has a value. */
  static Column hash(List<String> columns) {
    return functions.xxhash64(
        columns.stream()
            .map(RepairIo::column)
            .flatMap(column -> Stream.of(column, column.isNull()))
            .toArray(Column[]::new));
  }

  private static Dataset<Row> ids(Dataset<Row> ofSession, List<String> ids) {
    return ofSession.sparkSession().createDataset(ids, Encoders.STRING()).toDF(TableSpec.ROW_ID);
  }

  private static Dataset<Row> kind(Dataset<Row> rows, String kind) {
    return rows.withColumn("kind", functions.lit(kind));
  }

  Findings findings() {
    Row times =
        groups
            .groupBy("_sf_high")
            .agg(
                any("NOT presumed AND strangers > missing", "surplus"),
                any("NOT presumed AND strangers > 0 AND strangers < missing", "unclear"),
                any("kept > 0 AND wanted_differ IS TRUE AND " + ADDS, "ambiguous"),
                any("inexact IS TRUE AND extra_letters != 0 AND open_letters > 0", "may_be_letter"),
                any("NOT presumed AND strangers > 0 AND strangers = missing", "changed"),
                any("presumed AND missing > 0", "presumed"),
                any("kept > 0 AND wanted > 0", "paired"),
                any("kept > 0 AND " + ADDS, "twins"),
                any(ADDS, "adds"))
            .selectExpr(
                "count_if(surplus)",
                // A presumption needs evidence that all other survivors get their old values.
                "count_if(unclear OR ambiguous OR may_be_letter)"
                    + " + if(any(paired) AND NOT any(changed), 0, count_if(presumed))",
                "count_if(changed)",
                "count_if(twins)",
                "count_if(adds)")
            .first();
    return new Findings(
        times.getLong(0), times.getLong(1), times.getLong(2), times.getLong(3), times.getLong(4));
  }

  private static Column any(String condition, String name) {
    return expr("any(" + condition + ")").as(name);
  }

  Dataset<Row> rows() {
    Dataset<Row> lacking =
        groups.where(ADDS).selectExpr("_sf_high", "_sf_values", "kept _sf_kept", "_sf_position");
    String id =
        "format_string('%%s-%04x-%04x%%08x', _sf_high, greatest(_sf_position, %s) + _sf_rank)"
            .formatted(input.last >>> Short.SIZE, input.last & 0xFFFF, Integer.MAX_VALUE);
    return wanted
        .join(lacking, new String[] {"_sf_high", "_sf_values"})
        .withColumn("_sf_rank", rankIn("_sf_high, _sf_values"))
        .where("_sf_rank > _sf_kept")
        .withColumn("_sf_rank", rankIn("_sf_high"))
        .withColumn(TableSpec.ROW_ID, expr(id))
        .drop("_sf_high", "_sf_all", "_sf_values", "_sf_rank", "_sf_kept", "_sf_position");
  }

  private static Column rankIn(String group) {
    return expr("row_number() OVER (PARTITION BY " + group + " ORDER BY sf_row_id)");
  }
}
