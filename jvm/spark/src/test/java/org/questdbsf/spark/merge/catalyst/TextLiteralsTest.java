package org.questdbsf.spark.merge.catalyst;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextLiteralsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          3                            | INT           | 3
          3.5                          | INT           |
          300                          | TINYINT       |
          19.99                        | DOUBLE        | 19.99
          9007199254740993             | DOUBLE        |
          1e400                        | DOUBLE        |
          NaN                          | DOUBLE        | NaN
          1.5                          | DECIMAL(9,2)  | 1.50
          1.234                        | DECIMAL(9,2)  |
          true                         | BOOLEAN       | true
          1970-01-03                   | DATE          | 2
          1970-01-03 12:00:00          | DATE          |
          1970                         | DATE          |
          1970-01-01T01:00:01+01:00    | TIMESTAMP     | 1000000
          1970-01-01T00:00:00.0000001Z | TIMESTAMP     |
          12:00:00                     | TIMESTAMP     |
          1970-01-01 00:00:01          | TIMESTAMP_NTZ | 1000000
          1970-01-01 00:00:01Z         | TIMESTAMP_NTZ |
          """)
  void onlyAnExactTextIsConverted(String text, String type, String value) {
    Literal given = new Literal(UTF8String.fromString(text), DataTypes.StringType);
    assertEquals(
        value,
        TextLiterals.exactly(given, DataType.fromDDL(type))
            .map(converted -> converted.eval(null).toString())
            .orElse(null));
  }
}
