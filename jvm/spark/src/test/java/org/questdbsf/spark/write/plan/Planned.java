package org.questdbsf.spark.write.plan;

import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.RunId;

/** Builds the settings that a driver with one task slot would send, without asking a server. */
public final class Planned {
  public static final StructType SCHEMA = StructType.fromDDL("sym string, ts timestamp");

  private Planned() {}

  public static LaneSettings settings(
      SfOptions options, RowPlan plan, boolean streaming, RunId run, String senderId) {
    SenderConfig config = SenderSettings.of(options, streaming, senderId, 1);
    return new LaneSettings(
        options,
        config,
        plan,
        streaming,
        run.queryId(),
        run.number(),
        senderId,
        OnMissingTable.FAIL,
        LaneSettings.Times.ALL,
        List.of(),
        Route.ofAppend(options, List.of(), /* isTableKnown= */ true),
        new RecordedColumns(ZoneOffset.UTC, null),
        null,
        null,
        RowGuards.NONE);
  }

  /** A stream's first run; see {@link #run}. */
  public static LaneSettings stream(String queryId, String... options) {
    return run(true, new RunId(queryId, 1), options);
  }

  /** A batch write; see {@link #run}. */
  public static LaneSettings batch(String queryId, String... options) {
    return run(false, new RunId(queryId, 1), options);
  }

  /** By default: rows of {@link #SCHEMA} to table t, on a port where nobody listens. */
  public static LaneSettings run(boolean streaming, RunId run, String... options) {
    Map<String, String> map =
        new HashMap<>(
            Map.of("addr", "127.0.0.1:1", "table", "t", "timestamp", "ts", "max_lanes", "1"));
    map.put("reconnect_initial_backoff_millis", "1");
    map.put("reconnect_max_backoff_millis", "50");
    for (int i = 0; i < options.length; i += 2) {
      map.put(options[i], options[i + 1]);
    }
    SfOptions parsed = SfOptions.of(map);
    return settings(parsed, SchemaCheck.plan(parsed, SCHEMA, null), streaming, run, "family");
  }

  /** Options for slots in a directory, without an adopter, followed by more. */
  public static String[] store(Path dir, String... more) {
    String[] store = {
      "commit_on",
      "store",
      "sf_dir",
      dir.toString(),
      "sf_min_free_bytes",
      "0",
      "drain_orphans",
      "off"
    };
    return Stream.of(store, more).flatMap(Stream::of).toArray(String[]::new);
  }
}
