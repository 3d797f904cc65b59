package org.questdbsf.spark.json.frame;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.questdbsf.spark.RowReceiver;
import org.questdbsf.spark.json.SampleFeed;
import org.questdbsf.spark.options.ParserOptions;
import org.questdbsf.spark.write.task.OneTask;

/** Rows that are parsed first and written later equal those that the sink makes of the messages. */
class ParsedRowsTest {
  @RegisterExtension final RowReceiver receiver = new RowReceiver();

  /** The parser gives nanoseconds a column of their own, so such feeds have other rows. */
  static Stream<SampleFeed> feedsWithoutNanos() {
    return SampleFeed.all().stream()
        .filter(feed -> !feed.options().getOrDefault("column_types", "").contains("TIMESTAMP_NS"));
  }

  @ParameterizedTest
  @MethodSource("feedsWithoutNanos")
  void aFeedGivesTheSinksColumns(SampleFeed feed) throws Exception {
    var parser = new ParsedRows(SampleFeed.FRAME, ParserOptions.of(feed.options()), OneTask.ZONE);
    List<InternalRow> parsed = new ArrayList<>();
    for (InternalRow message : SampleFeed.frameOf(feed.messages())) {
      for (Object row : parser.of(message)) {
        parsed.add((InternalRow) row);
      }
    }

    StructField[] fields =
        Arrays.copyOf(parser.schema().fields(), parser.schema().fieldIndex("sf_error"));
    var options = receiver.options(Map.of("timestamp", fields[0].name()));
    OneTask task = OneTask.ofBatch(new StructType(fields), options);
    task.write(parsed);
    assertEquals(feed.rows(), receiver.rowsOf(task));
  }
}
