package org.questdbsf.spark.merge.catalyst;

import java.time.ZoneId;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.IntegralType;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.write.plan.TxnOptions;

/**
 * Words why a {@link RowChange} cannot run. Programs catch these errors and fall back to an append,
 * so all have the code SPARK_UNSUPPORTED.
 *
 * @param statement MERGE, UPDATE or DELETE
 */
public record MergeRejections(String statement, WriteTarget table) {
  private static final String BY_CONDITION =
      "To replace or remove rows by a condition, use INSERT INTO ... REPLACE WHERE or DELETE.";

  /** Takes a reason without its full stop, and whole sentences of advice. */
  public RuntimeException of(String why, String advice) {
    return table.unsupported(message(why, advice));
  }

  private String message(String why, String advice) {
    return "Cannot run %s on %s: %s. The table is unchanged. %s"
        .formatted(statement, table.name(), why, advice);
  }

  RuntimeException noKeys() {
    if (statement.equals("DELETE")) {
      return of(
          "it has a subquery, and the table has no deduplication keys to find the rows by",
          "Collect the subquery's values, and pass them as a list; see \"Delete by a subquery\" in"
              + " `questdb-sf manual merge`.");
    }
    String inQuestDb =
        statement.equals("UPDATE")
            ? "Run it in QuestDB's web console or with questdb-sf sql, without the catalog's name,"
                + " only if you convert its times to UTC, and the table has no materialized"
                + " view, which it would invalidate. "
            : "";
    return of(
        "the table has no deduplication keys",
        "Give the table dedup_keys. A row then replaces the row with the same timestamp and keys,"
            + " so choose keys that tell the rows apart. "
            + BY_CONDITION
            + " "
            + inQuestDb
            + table.howToGiveKeys());
  }

  RuntimeException notOfCatalog() {
    return of(
        "it was not named as a table of the catalog",
        "Name the table itself, as in questdb.TABLE. See `questdb-sf manual catalog`.");
  }

  RuntimeException txnVersion(boolean isOption) {
    return of(
        "txnAppId and txnVersion apply only to an append, so a rerun would not be skipped",
        "Make sure that the statement gives the same rows if it runs twice, for example by a"
            + " condition on a version column. Then "
            + (isOption
                ? "remove the two options."
                : "unset %s for it.".formatted(TxnOptions.SESSION_VERSION)));
  }

  RuntimeException schemaEvolution() {
    return of(
        "schema evolution is not supported",
        "Add the new columns with ALTER TABLE ... ADD COLUMN, and remove WITH SCHEMA EVOLUTION or"
            + " withSchemaEvolution().");
  }

  /** Without mergeSchema or autoMerge, a star ignores such columns, as in Delta Lake. */
  RuntimeException newInSource(String nameInSql, List<Attribute> columns) {
    return of(
        ("mergeSchema, new_columns=add or autoMerge is set, but SET * and INSERT * cannot add the"
                + " source's new columns %s")
            .formatted(columns.stream().map(Attribute::name).toList()),
        ("Add the new columns with ALTER TABLE %s ADD COLUMNS (%s). To ignore them, list the other"
                + " columns in place of the star.")
            .formatted(
                nameInSql,
                columns.stream()
                    .map(one -> DataTypes.createStructField(one.name(), one.dataType(), true))
                    .map(StructField::toDDL)
                    .collect(Collectors.joining(", "))));
  }

  RuntimeException fileFunction(String name) {
    return of(
        "%s() has no file to describe outside the source of a MERGE".formatted(name),
        "Select it there, as in USING (SELECT *, %s() AS file FROM ...) s, and refer to s.file."
            .formatted(name));
  }

  RuntimeException missingInSource(List<String> columns) {
    return of(
        "SET * and INSERT * need each column of the table, but the source lacks " + columns,
        "List the source's columns in place of the star.");
  }

  RuntimeException unclearAssignment(String key) {
    return of(
        "%s is assigned twice in one clause, or is not a whole column".formatted(key),
        "Assign each column once.");
  }

  RuntimeException otherType(String column, DataType given, DataType own) {
    return of(
        "column '%s' is %s, but its new value is %s".formatted(column, own.sql(), given.sql()),
        "Convert the value, for example with CAST(... AS %s).".formatted(own.sql()));
  }

  /** Spark's cast of a timestamp to BIGINT gives seconds. */
  RuntimeException notNanos(String column) {
    return of(
        "column '%s' is a TIMESTAMP_NS, which Spark reads as a BIGINT of nanoseconds"
            .formatted(column),
        "Convert the new value with unix_micros(...) * 1000, or use a catalog with"
            + " nanos=timestamp.");
  }

  RuntimeException repeatedTime(ZoneId zone) {
    String message =
        message(
            ("a clock change in %s repeats the local time of a row's designated timestamp, so the"
                    + " row could replace that of the other occurrence")
                .formatted(zone),
            "Give the source timestamps with their offset. To use the first occurrence for both,"
                + " set allow=AMBIGUOUS_LOCAL_TIME.");
    return table.unsupported(message, AdvisedSettings.allow(ErrorCode.AMBIGUOUS_LOCAL_TIME));
  }

  RuntimeException inexact(String column, DataType own) {
    return of(
        "a new value of column '%s' does not fit its type %s exactly".formatted(column, own.sql()),
        "To keep the value, or if it is too large, change the column's type. To reduce its"
            + " precision, use "
            + (own instanceof IntegralType // without ANSI mode, CAST turns NaN into 0
                    ? "try_cast(round(...) AS %s), which gives null for NaN or a value too large."
                    : "CAST(... AS %s).")
                .formatted(own.sql()));
  }

  /** A timestamp that is only left out of SET never advances, which breaks "update if newer". */
  RuntimeException changedKey(String column, boolean isTime) {
    return of(
        "it changes column '%s', which is one of the deduplication keys %s, so the old row would stay"
            .formatted(column, table.keys()),
        isTime
            ? "To keep a history of each key, match on the timestamp too. To move rows, overwrite"
                + " their old and new times with INSERT INTO ... REPLACE WHERE. To keep one row for"
                + " each key, "
                + table.howToKeepLatest()
            : "List the other columns in SET, and leave that one out. To change the key, overwrite"
                + " the rows of its old and new value with INSERT INTO ... REPLACE WHERE.");
  }

  RuntimeException nullValue(String column, boolean isTime) {
    return of(
        "a row has no value for column '%s', which cannot hold a null".formatted(column),
        isTime
            ? "Assign the timestamp, and filter the source rows that have none."
            : "Assign it a value, with coalesce() if the source has nulls.");
  }
}
