package org.questdbsf.spark.sql;

import java.util.Map;
import java.util.function.Consumer;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.Stable;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.spark.internals.CancellableWait;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.read.ReadColumn;
import org.questdbsf.spark.report.ReadWarning;
import org.questdbsf.statement.StatementResult;
import org.questdbsf.statement.StatementRun;

/** Runs QuestDB's own SQL with the connector's connection settings. Use it on the driver. */
@Stable
public final class SfSql {
  private SfSql() {}

  /** As {@link #execute(SparkSession, String, Map)}, with the session's catalog as the server. */
  public static Dataset<Row> execute(SparkSession spark, String sql) {
    return execute(spark, sql, Map.of());
  }

  /**
   * Runs one statement now, and never sends it twice. If it changes a WAL table, this waits until
   * the table shows the change. It first waits for the tables and materialized views that it reads,
   * unless {@code wait_for_wal} is off. It refreshes the views afterwards, or is rejected first.
   *
   * @param options those of a read or a write. Without an address, the settings of the session's
   *     QuestDB catalog or {@code QDB_CLIENT_CONF} apply
   * @return a local DataFrame of at most 100,000 rows, which is empty if there is no result
   * @throws org.questdbsf.error.SfException QUERY_FAILED or TABLE_MISSING with the position of the
   *     server's error; OUTCOME_UNKNOWN if the response is lost; TABLE_SUSPENDED if the change was
   *     accepted but is not applied; LIMIT_EXCEEDED if the result is too large
   */
  public static Dataset<Row> execute(SparkSession spark, String sql, Map<String, String> options) {
    return CancellableWait.ofChange(() -> run(spark, sql, options));
  }

  private static Dataset<Row> run(SparkSession spark, String sql, Map<String, String> options) {
    ReadOptions settings = SessionServer.of(spark, options);
    IgnoredWarnings ignored = settings.ignoredWarnings();
    Consumer<Warning> warnings = ReadWarning.ofStatement(ignored);
    ignored.withoutEffect().forEach(warnings);
    StatementResult result =
        ignored.during(() ->
            StatementRun.run(
                sql,
                settings.connection(),
                EngineContext.shared(),
                settings.on(ReadOption.WAIT_FOR_WAL),
                warnings));
    Map<String, RecordedType> recorded =
        settings.usesRecordedTypes()
            ? ignored.during(() -> result.recordedTypes(sql, settings.connection()))
            : Map.of();
    return ResultFrame.of(spark, result, ReadColumn.Nanos.of(settings.nanos()), recorded);
  }
}
