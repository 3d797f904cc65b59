package org.questdbsf.spark.write.start;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Shows the type that each column will get, without writing anything.
 *
 * @param table {@link #EXISTS}, {@link #MISSING} or {@link #UNKNOWN}
 * @param note the server that was asked, or why the table was not checked
 * @param ddl the statement that would create the table, or null
 * @param warnings what the write would warn of
 */
public record WritePreview(
    SfOptions options,
    RowPlan plan,
    String table,
    String note,
    String ddl,
    List<Warning> warnings) {
  public static final String EXISTS = "there";
  public static final String MISSING = "missing";
  public static final String UNKNOWN = "unknown";

  /**
   * Previews a write for Python's {@code plan}, and returns its {@link #json()}.
   *
   * @throws SfException if the options, the schema or the live table are invalid
   */
  public static String jsonOf(StructType schema, Map<String, String> options, boolean streaming)
      throws InterruptedException {
    return new DryRun(SfOptions.of(options), schema, streaming, "preview").preview(true).json();
  }

  /**
   * One JSON object with {@code target}, {@code table}, {@code note}, {@code create}, {@code
   * warnings}, and {@code columns} and {@code skipped} in the rows' order.
   */
  public String json() {
    ObjectNode json = Json.object().put("target", options.target()).put("table", table);
    json.put("note", note).put("create", ddl);
    ObjectNode columns = json.putObject("columns");
    for (ColumnPlan column : plan.inOrder()) {
      columns
          .putObject(column.name())
          .put("spark", column.source().sql())
          .put("questdb", column.target().ddl())
          .put("designated", column.equals(plan.designated()) ? "true" : null);
    }
    ObjectNode skipped = json.putObject("skipped");
    plan.skipped().forEach(text -> skipped.put(text, 1));
    warnings.stream().map(Warning::message).forEach(json.putArray("warnings")::add);
    return Json.text(json);
  }
}
