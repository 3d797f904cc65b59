package org.questdbsf.spark.driver.check;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.options.SfOptions;

class SchemaOverwriteTest {
  private static void check(String columns) {
    var stored = Map.of("ts", "TIMESTAMP", "k", "SYMBOL", "n", "LONG", "d", "DECIMAL(10,2)");
    SchemaOverwrite.check(
        SfOptions.of(Map.of("addr", "h:9000", "table", "t", "timestamp", "ts")),
        StructType.fromDDL("ts timestamp, " + columns),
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
            false));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "k string, n long, d decimal(10,2)",
        "d decimal(10,2), N long, k string, more int"
      })
  void acceptsTheSameAndFurtherColumns(String columns) {
    assertDoesNotThrow(() -> check(columns));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          n long, d decimal(10,2)             | drop column 'k'
          k string, n double, d decimal(10,2) | change column 'n' from LONG to DOUBLE
          k long, n long, d decimal(10,2)     | change column 'k' from SYMBOL to LONG
          k string, n long, d decimal(10,4)   | from DECIMAL(10,2) to DECIMAL(10,4)
          """)
  void rejectsWhatAnOverwriteCannotChange(String columns, String change) {
    Errors.of(ErrorCode.TABLE_MISMATCH, () -> check(columns), change);
  }
}
