package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.qwp.decode.DecodedColumn;
import org.questdbsf.qwp.decode.DecodedTable;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.task.OneTask;

/**
 * A server without SQL that acknowledges and keeps the rows of one test. The sink cannot look a
 * table up here, so it chooses the types as for a new table. Register the receiver as an extension.
 */
public final class RowReceiver implements BeforeEachCallback, AfterEachCallback {
  private final List<DecodedTable> blocks = new CopyOnWriteArrayList<>();
  private ScriptServer server;

  @Override
  public void beforeEach(ExtensionContext test) throws InterruptedException {
    server =
        new ScriptServer((session, sequence, message) -> {
          blocks.addAll(message.tables());
          session.ok(sequence);
        });
  }

  @Override
  public void afterEach(ExtensionContext test) throws InterruptedException {
    server.close();
  }

  /**
   * Returns the given options with those that write to the table t here. The map may be changed.
   */
  public Map<String, String> options(Map<String, String> given) {
    Map<String, String> options = new HashMap<>(given);
    options.putAll(Map.of("addr", server.address(), "table", "t", "create_table", "on"));
    options.put("sql_path", "off");
    return options;
  }

  /** All that has arrived, in its order. */
  public List<DecodedTable> blocks() {
    return List.copyOf(blocks);
  }

  /**
   * The rows of a write's table as {@link ShownRows}, with the columns in the order of its plan.
   */
  public List<String> rowsOf(OneTask write) {
    RowPlan plan = write.settings().plan();
    List<String> rows = new ArrayList<>();
    for (DecodedTable block : blocks) {
      assertEquals(plan.table(), block.name());
      rows.addAll(rowsOf(block, plan));
    }
    return rows;
  }

  private static List<String> rowsOf(DecodedTable block, RowPlan plan) {
    Map<String, DecodedColumn> byName = new HashMap<>();
    block.columns().forEach(column -> byName.put(column.name(), column));
    List<DecodedColumn> columns = new ArrayList<>();
    for (RowPlan.ColumnPlan planned : plan.inOrder()) {
      String nameInFrame = planned.equals(plan.designated()) ? "" : planned.name();
      DecodedColumn sent = byName.remove(nameInFrame);
      assertEquals(planned.target().type(), sent.type(), "the type of " + planned.name());
      columns.add(sent);
    }
    assertEquals(Set.of(), byName.keySet(), "columns that the plan lacks");
    return IntStream.range(0, block.rows())
        .mapToObj(row -> ShownRows.ofFrame(columns, row))
        .toList();
  }
}
