package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.Planned;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.table.TableSpec.OnMissingTable;

/** Lane pools without tasks, for telemetry tests. */
final class Pools {
  /** Nobody listens there. */
  static final int NOWHERE = 1;

  private static final StructType SCHEMA = StructType.fromDDL("name string, ts timestamp");

  private Pools() {}

  /** Settings of a pool of its own that holds its frames in memory. */
  static LaneSettings settings(int port, String... more) {
    Map<String, String> map = new HashMap<>();
    map.put("addr", "127.0.0.1:" + port);
    map.put("table", "t");
    map.put("timestamp", "ts");
    map.put("max_lanes", "2");
    for (int i = 0; i < more.length; i += 2) {
      map.put(more[i], more[i + 1]);
    }
    SfOptions options = SfOptions.of(map);
    return Planned.settings(
        options,
        SchemaCheck.plan(options, SCHEMA, null),
        true,
        "query-" + UUID.randomUUID(),
        "pool-" + UUID.randomUUID(),
        OnMissingTable.FAIL);
  }

  /** A lane of an unregistered pool: no periodic report takes its counters away from the test. */
  static LanePools.Loan borrow(LaneSettings settings) throws InterruptedException {
    LanePool pool = LanePools.create(settings);
    return new LanePools.Loan(pool, pool.borrow());
  }

  /** Puts one row into a lane, as a frame. */
  static void publishRow(Lane lane) throws InterruptedException {
    TableBlock block = lane.sender().newBlock("t");
    block.column("n", QwpType.LONG).putLong(1);
    block.endRow();
    lane.sender().publish(block);
  }

  /** An event with this message. */
  static SfEvent event(String message) {
    return SfEvent.ofQuery(SfEvent.Kind.STARTED, "q", message);
  }
}
