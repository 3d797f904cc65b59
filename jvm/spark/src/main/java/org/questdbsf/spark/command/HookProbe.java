package org.questdbsf.spark.command;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryException;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.HookWarnings;
import org.questdbsf.spark.internals.IdleJob;
import org.questdbsf.spark.internals.Redaction;
import org.questdbsf.spark.internals.RowMemory;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.ShuffleKeys;
import org.questdbsf.spark.internals.ui.SparkTab;

/** Tries the hooks in a local Spark application, for {@code questdb-sf doctor}. Needs no server. */
public final class HookProbe {
  private static final Set<Hook> OF_STREAMS =
      Set.of(Hook.GATHER, Hook.STREAM, Hook.QUERIES, Hook.CHECKPOINT, Hook.MODE, Hook.TRIGGER);
  private static final long POLL_MILLIS = 20;

  private HookProbe() {}

  /** Takes an empty folder, and prints one line of JSON. */
  public static void main(String[] arguments) {
    Path folder = Path.of(arguments[0]);
    SparkSession session =
        SparkSession.builder()
            .master("local[1]")
            .config("spark.sql.extensions", "org.questdbsf.spark.QuestDbExtensions")
            .config("spark.sql.warehouse.dir", folder.resolve("warehouse").toUri().toString())
            .config(
                "spark.sql.streaming.checkpointLocation",
                new org.apache.hadoop.fs.Path(folder.toUri()).toString())
            .config("spark.ui.port", "0")
            .getOrCreate();
    try {
      System.out.println(report(session));
    } finally {
      session.stop();
    }
  }

  private static ObjectNode report(SparkSession session) {
    ObjectNode report = JsonNodeFactory.instance.objectNode().put("spark", session.version());
    // Only a read from a server gives the pushdown any work.
    Set<Hook> tried = EnumSet.complementOf(EnumSet.of(Hook.PUSHDOWN));
    tryApplication(session);
    tryBatch(session);
    try {
      tryStream(session);
    } catch (Exception | LinkageError e) { // as on Windows without winutils.exe
      tried.removeAll(OF_STREAMS);
      report.put("stream_error", e.toString());
    }
    ObjectNode failed = report.putObject("failed");
    ArrayNode working = report.putArray("working");
    for (Hook hook : Hook.values()) {
      String warning = HookWarnings.shared().of(hook).orElse(null);
      if (warning != null) {
        failed.put(hook.key(), warning);
      } else if (tried.contains(hook)) {
        working.add(hook.key());
      }
    }
    return report;
  }

  private static void tryApplication(SparkSession session) {
    SparkContext context = session.sparkContext();
    Hook.UI.attempt(() -> SparkTab.attach(context, "probe", "Probe", () -> "", List.of()));
    IdleJob.start(context, "Probing").ifPresent(IdleJob::end);
    Accumulators.ofFailedTasks(context);
    Redaction.extend(new SparkConf());
    RowMemory.isReadable();
    Hook.PLACEMENT.attempt(() -> {
      ShuffleKeys keys = new ShuffleKeys(StructType.fromDDL("n long"), List.of(List.of(0)));
      return List.of(keys.partitionAmong(2), keys.wideHash());
    });
    Sessions.executors();
    Sessions.hadoop(session);
    Sessions.host(SparkEnv.get());
    Sessions.id(session);
    Sessions.isJarLate();
    Sessions.zoneOfPlan();
  }

  private static void tryBatch(SparkSession session) {
    Dataset<Row> rows = session.range(1).toDF();
    rows.localCheckpoint(false).write().format(ProbeSink.class.getName()).mode("append").save();
    rows.cache();
    Sessions.invalidate(session, "questdb.probe", true);
  }

  /** The second micro-batch is the first with the shuffle. */
  private static void tryStream(SparkSession session)
      throws StreamingQueryException, TimeoutException {
    StreamingQuery stream =
        session
            .readStream()
            .format("rate-micro-batch")
            .option("rowsPerBatch", 1)
            .load()
            .selectExpr("value AS id")
            .writeStream()
            .format(ProbeSink.class.getName())
            .start();
    boolean ended = false;
    while (!ended && stream.recentProgress().length < 2) {
      ended = stream.awaitTermination(POLL_MILLIS);
    }
    stream.stop();
  }
}
