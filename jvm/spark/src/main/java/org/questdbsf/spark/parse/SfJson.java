package org.questdbsf.spark.parse;

import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.MetadataBuilder;
import org.questdbsf.Stable;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.json.frame.ParseFunction;
import org.questdbsf.spark.json.frame.ParserCatalog;
import org.questdbsf.spark.options.ParserOptions;
import org.questdbsf.spark.write.plan.FlatSchema;

/** Parses a column of JSON messages by the sink's rules, in a batch or a stream. */
@Stable
public final class SfJson {
  private static final String CATALOG = "questdb_sf_functions";

  private SfJson() {}

  /**
   * Replaces the column that {@code json_column} names with the fields of {@code json_schema}, and
   * with {@code sf_error} and {@code sf_message}. Both are null in a row that the sink would store.
   * A bad message gives one row with its reason, the message itself, and null fields. A null
   * message gives no row. No server is asked, so name in {@code column_types} each type of an
   * existing table that is not the default.
   *
   * @param options the sink's options, of which only those two are required
   * @throws IllegalArgumentException if the options do not fit each other or the frame
   */
  public static Dataset<Row> parseMessages(Dataset<?> frame, Map<String, String> options) {
    FlatSchema flat =
        SinkException.raised(() -> new FlatSchema(ParserOptions.of(options), frame.schema()));
    MetadataBuilder settings = new MetadataBuilder();
    options.entrySet().stream()
        .filter(option -> option.getValue() != null)
        .forEach(option -> settings.putString(option.getKey(), option.getValue()));
    Column[] given =
        Stream.of(frame.columns())
            .map(name -> functions.col("`" + name.replace("`", "``") + "`"))
            .toArray(Column[]::new);
    Column rows =
        functions.call_function(
            CATALOG + "." + ParseFunction.NAME,
            functions.struct(given),
            functions.struct(functions.lit(0).as("options", settings.build())));
    Column[] selected = given.clone();
    // Spark copies a projection into the filters that follow, but never a generator.
    selected[flat.message().orElseThrow().ordinal()] = functions.inline(rows);
    frame.sparkSession().conf().set("spark.sql.catalog." + CATALOG, ParserCatalog.class.getName());
    return frame.select(selected);
  }
}
