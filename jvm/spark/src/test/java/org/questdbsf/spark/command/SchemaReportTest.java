package org.questdbsf.spark.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.fixture.WithTestServer;

/** Tests {@code check --schema} for a table that the write would create. */
class SchemaReportTest extends WithTestServer {
  private static final StructType SCHEMA =
      new StructType()
          .add("ts", DataTypes.TimestampType)
          .add("city", DataTypes.StringType)
          .add("fare", DataTypes.BinaryType)
          .add("tip", DataTypes.DoubleType);

  @TempDir Path dir;

  @Test
  void acceptsAKeyOfTheSchema() throws Exception {
    check("city", 0);
  }

  @Test
  void namesAKeyThatTheSchemaLacks() throws Exception {
    String report = check("town", 1);
    Pattern finding = Pattern.compile("\"error\", \"about\": \"schema\", \"what\": \"[^\"]*'town'");
    assertTrue(finding.matcher(report).find(), report);
  }

  /** Asserts the exit status, and that the check has created no table. Returns the report. */
  private String check(String key, int status) throws Exception {
    String file = Files.writeString(dir.resolve("schema.json"), SCHEMA.json()).toString();
    String[] arguments = {table, file, "create_table=on", "timestamp=ts", "dedup_keys=" + key};
    String target = "ws::addr=127.0.0.1:" + server.port() + ";";
    var output = new ByteArrayOutputStream();
    int actual = SchemaReport.run(arguments, target, new PrintStream(output, true, UTF_8));
    String report = output.toString(UTF_8);
    assertEquals(status, actual, report);
    assertEquals(
        List.of(), server.query("SELECT 1 FROM tables() WHERE table_name = '" + table + "'"));
    return report;
  }
}
