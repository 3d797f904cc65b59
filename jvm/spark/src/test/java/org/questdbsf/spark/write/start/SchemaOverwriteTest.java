package org.questdbsf.spark.write.start;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.options.SfOptions;

class SchemaOverwriteTest {
  /** The first column is the timestamp. */
  private static void check(String columns) {
    var stored = Map.of("ts", "TIMESTAMP", "k", "SYMBOL", "n", "LONG", "d", "DECIMAL(18,2)");
    StructType rows = StructType.fromDDL(columns);
    SchemaOverwrite.check(
        SfOptions.of(Map.of("addr", "h:9000", "table", "t", "timestamp", rows.fieldNames()[0])),
        rows,
        new TableDescription(
            "t",
            "T",
            1,
            "t~1",
            stored,
            Optional.of("ts"),
            "DAY",
            List.of(),
            null,
            true,
            false,
            false),
        Map.of("ts", new RecordedType("DATE", "UTC")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ts date, k string, n long, d decimal(18,2)",
        "ts date, d decimal(10,2), N long, k string, more int"
      })
  void acceptsTheSameAndFurtherColumns(String columns) {
    assertDoesNotThrow(() -> check(columns));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ts date, n long, d decimal(10,2)                | drop column 'k'
          day date, k string, n long, d decimal(10,2)     | drop column 'ts'
          ts timestamp, k string, n long, d decimal(10,2) | column 'ts' from DATE to TIMESTAMP
          ts date, k string, n double, d decimal(10,2)    | column 'n' from LONG to DOUBLE
          ts date, k long, n long, d decimal(10,2)        | column 'k' from SYMBOL to LONG
          ts date, k string, n long, d decimal(10,4)      | from DECIMAL(18,2) to DECIMAL(10,4)
          ts date, k string, n long, d decimal(20,2)      | from DECIMAL(18,2) to DECIMAL(20,2)
          """)
  void rejectsWhatAnOverwriteCannotChange(String columns, String change) {
    Errors.of(ErrorCode.TABLE_MISMATCH, () -> check(columns), change);
  }
}
